// `keys undo`: takes a restore of keys back.
#include <CLI/Validators.hpp>
#include <memory>
#include <ostream>
#include <string>
#include <utility>

#include "exporter/base/interruption.h"
#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/connection.h"
#include "exporter/cli/flags/dry_run.h"
#include "exporter/cli/flags/key_flags.h"
#include "exporter/cli/flags/source_flags.h"
#include "exporter/cli/keys/report.h"
#include "exporter/cli/output/progress.h"

namespace warden::cli {
namespace {

struct KeysUndoFlags {
  ConnectionFlags connection;
  DryRunFlag dry_run;
  FormatFlag format;
  EncryptionFlag encryption;
  std::string receipt;
  int rate = 500;
};

void PrintPreview(Console& console, const KeysUndoFlags& flags, const keys::UndoReport& report) {
  if (flags.format.format() != Format::kJson) PrintUndoPlan(console, report.undone);
  const std::string cluster = FormatId(report.cluster_id);
  Json json = UndoPlanToJson(report.undone);
  json["cluster_id"] = cluster;
  json["receipt_complete"] = report.warning.empty();
  flags.dry_run.Report(console, flags.format.format(), "",
                       "delete " + Count(report.undone.deleted, "key") + " and put " +
                           Count(report.undone.put_back, "value") + " back in cluster " + cluster,
                       std::move(json));
}

int RunKeysUndo(Console& console, const KeysUndoFlags& flags, const Clock& clock,
                const ConnectionFlags::Target& target) {
  const Interruption interruption;
  PosixFiles files;
  const Result<kubernetes::EncryptionKeys> encryption = flags.encryption.Read();
  if (!encryption.ok()) return ExitCode(console, encryption.error());
  const auto cluster = etcd::MakeCluster(target.options, clock);
  const auto edits = etcd::MakeEdits(target.options, clock);
  ConsoleProgress progress(console, console.err);
  const Result<keys::UndoReport> report =
      keys::UndoRestore(flags.receipt, flags.rate,
                        {{.files = files, .progress = progress, .stop = interruption.token()},
                         *cluster,
                         *edits,
                         target.timeout},
                        {.is_preview = flags.dry_run.given(), .encryption = *encryption});
  if (!report.ok()) return Fail(console, kFailed, report.error());
  if (flags.dry_run.given()) {
    PrintPreview(console, flags, *report);
  } else if (flags.format.format() == Format::kJson) {
    Json json = ToJson(report->undone);
    json["receipt_complete"] = report->warning.empty();
    console.out << DumpJson(json, 2) << "\n";
  } else {
    PrintUndone(console, report->undone);
  }
  if (!report->warning.empty()) console.err << "etcd-warden: NOTE: " << report->warning << "\n";
  return report->status.ok() ? kSuccess : Fail(console, kFailed, report->status);
}

}  // namespace

Run DeclareKeysUndo(CLI::App& app) {
  auto flags = std::make_shared<KeysUndoFlags>();
  app.add_option("receipt", flags->receipt, "Undo file written by `keys restore`")
      ->required()
      ->type_name("FILE");
  app.add_option("--rate", flags->rate, "Maximum keys changed per second")
      ->transform(DropLeadingZeros)
      ->check(CLI::Range(1, 100'000).description(""))
      ->type_name("N")
      ->capture_default_str();
  flags->encryption.Declare(app);
  flags->connection.Declare(app, "10s", {.limits_requests = true});
  flags->format.Declare(app);
  flags->dry_run.Declare(app, "List the keys that would be deleted, reverted or skipped");
  app.add_flag("--yes")->description("Accepted for consistency; this command never prompts");
  app.footer(
      "Deletes the keys that `keys restore` created and reverts those it overwrote, even if\n"
      "the restore was interrupted. Skips keys that have changed since or that another object\n"
      "depends on, and then exits with 1.");
  return OnTarget(std::move(flags), RunKeysUndo);
}

}  // namespace warden::cli
