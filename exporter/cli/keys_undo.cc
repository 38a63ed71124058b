// `keys undo`: takes a restore of keys back.
#include <CLI/Validators.hpp>
#include <memory>
#include <ostream>
#include <string>
#include <utility>

#include "exporter/base/interruption.h"
#include "exporter/base/text.h"
#include "exporter/cli/connection.h"
#include "exporter/cli/dry_run.h"
#include "exporter/cli/keys_report.h"
#include "exporter/cli/progress.h"
#include "exporter/cli/source_flags.h"

namespace warden::cli {
namespace {

struct KeysUndoFlags {
  ConnectionFlags connection;
  DryRunFlag dry_run;
  FormatFlag format;
  std::string receipt;
  int rate = 500;
};

int PreviewKeysUndo(Console& console, const KeysUndoFlags& flags, Files& files) {
  const Result<keys::Receipt> receipt = keys::ReadReceipt(files, flags.receipt);
  if (!receipt.ok()) return Fail(console, kFailed, receipt.error());
  std::uint64_t created = 0;
  std::uint64_t replaced = 0;
  for (const keys::ReceiptKey& key : receipt->keys) {
    if (key.outcome != keys::Outcome::kLeft) ++(key.old ? replaced : created);
  }
  const std::string cluster = FormatId(receipt->head.cluster_id);
  flags.dry_run.Report(console, flags.format.format(), "",
                       "delete " + Count(created, "key") + " and put " + Count(replaced, "value") +
                           " back in cluster " + cluster +
                           ", except where other clients have written since",
                       {{"cluster_id", cluster}, {"created", created}, {"replaced", replaced}});
  return kSuccess;
}

int RunKeysUndo(Console& console, const KeysUndoFlags& flags, const Clock& clock,
                const ConnectionFlags::Target& target) {
  const Interruption interruption;
  PosixFiles files;
  if (flags.dry_run.given()) return PreviewKeysUndo(console, flags, files);
  const auto cluster = etcd::MakeCluster(target.options, clock);
  const auto edits = etcd::MakeEdits(target.options, clock);
  ConsoleProgress progress(console, console.err);
  const Result<keys::UndoReport> report = keys::UndoRestore(
      flags.receipt, flags.rate,
      {*cluster, *edits, files, clock, progress, interruption.token(), target.timeout});
  if (!report.ok()) return Fail(console, kFailed, report.error());
  if (flags.format.format() == Format::kJson) {
    console.out << DumpJson(ToJson(report->undone), 2) << "\n";
  } else {
    PrintUndone(console, report->undone);
  }
  if (!report->warning.empty()) console.err << "etcd-warden: NOTE: " << report->warning << "\n";
  return report->status.ok() ? kSuccess : Fail(console, kFailed, report->status);
}

}  // namespace

Run DeclareKeysUndo(CLI::App& app) {
  auto flags = std::make_shared<KeysUndoFlags>();
  app.add_option("receipt", flags->receipt, "Receipt of `keys restore`")
      ->required()
      ->type_name("FILE");
  app.add_option("--rate", flags->rate, "Change at most this number of keys per second")
      ->transform(DropLeadingZeros)
      ->check(CLI::Range(1, 100'000).description(""))
      ->type_name("N")
      ->capture_default_str();
  flags->connection.Declare(app, "10s", {.limits_requests = true});
  flags->format.Declare(app);
  flags->dry_run.Declare(app, "Read the receipt, and count its keys");
  app.footer(
      "Deletes the keys that `keys restore` created, and puts the values back that it replaced.\n"
      "Keys that another client has written since then are left alone. This also works after a\n"
      "restore that was interrupted or killed.\n"
      "  etcd-warden keys undo keys-restore-20261123T101500042Z-3fa9c1d2.json");
  return OnTarget(std::move(flags), RunKeysUndo);
}

}  // namespace warden::cli
