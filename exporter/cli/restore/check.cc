#include <algorithm>
#include <memory>
#include <ostream>
#include <string>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/flags/connection.h"
#include "exporter/cli/flags/source_flags.h"
#include "exporter/cli/output/output.h"
#include "exporter/cli/output/progress.h"
#include "exporter/etcd/reads.h"
#include "exporter/restore/check/reference.h"

namespace warden::cli {
namespace {

const Row kRestoreCheckHeader = {"NAME", "RESULT", "FOUND"};

struct RestoreCheckFlags {
  ConnectionFlags connection;
  FormatFlag format;
  std::string plan;
  std::string snapshot;
  IdentityFlag identity;
  std::string wait = "5m";
};

std::string Summary(const Findings& report) {
  std::vector<std::string> counts;
  for (const auto verdict : {Severity::kOk, Severity::kNote, Severity::kNotChecked,
                             Severity::kUnknown, Severity::kError}) {
    const auto count = std::ranges::count(report, verdict, &Finding::severity);
    if (count == 0) continue;
    counts.push_back(std::to_string(count) + " " + std::string(restore::VerdictName(verdict)));
  }
  return Join(counts, ", ");
}

std::string Headline(const Findings& report) {
  if (!AllOk(report)) return "The restored cluster FAILED its checks";
  return std::ranges::count(report, Severity::kNotChecked, &Finding::severity) > 0
             ? "No problems found, but the restored cluster was only partly checked"
             : "The restored cluster passed its checks";
}

void PrintReport(Console& console, Format format, const Findings& report) {
  std::vector<Row> rows;
  for (const Finding& check : report) {
    if (console.is_screen() && !console.is_verbose && check.severity == Severity::kOk) continue;
    rows.push_back({std::string(check.subject), std::string(restore::VerdictName(check.severity)),
                    check.found});
  }
  if (console.is_screen()) {
    console.out << Headline(report) << ": " << Summary(report) << (rows.empty() ? ".\n" : ".\n\n");
  }
  Print(console, format, kRestoreCheckHeader, rows, restore::ToJson(report));
  if (format == Format::kTable && !console.is_screen()) console.out << Summary(report) << "\n";
}

int RunRestoreCheck(Console& console, const RestoreCheckFlags& flags, const Clock& clock,
                    const ConnectionFlags::Target& target) {
  const Milliseconds call_timeout =
      std::chrono::ceil<Milliseconds>(target.deadline.at - clock.Steady());
  const Result<Milliseconds> wait = ParseDuration(flags.wait);
  if (!wait.ok()) return Fail(console, kUsage, wait.error().WithContext("--timeout"));
  CommandEnv command(console);
  const auto reference = restore::LoadReference({.plan_file = flags.plan,
                                                 .snapshot_file = flags.snapshot,
                                                 .identity_file = flags.identity.file()},
                                                command.env());
  if (!reference.ok()) return FailOnFlags(console, reference.error());
  const auto cluster = etcd::MakeCluster(target.options, clock);
  const auto reads = etcd::MakeReads(target.options, clock);
  ConsoleProgress progress(console, console.err, "etcd-warden: ");
  const Findings report = restore::CompareWithReference(
      *reference,
      {.env = {.clock = clock},
       .cluster = *cluster,
       .reads = *reads,
       .call_timeout = call_timeout,
       .wanted_hash = {}},
      {.at = clock.Steady() + *wait, .stop = target.deadline.stop}, progress);
  PrintReport(console, flags.format.format(), report);
  return AllOk(report) ? kSuccess : kFailed;
}

}  // namespace

Run DeclareRestoreCheck(CLI::App& app) {
  auto flags = std::make_shared<RestoreCheckFlags>();
  app.add_option("--plan", flags->plan, "Plan that was run on every member")->type_name("FILE");
  app.add_option("--snapshot", flags->snapshot,
                 "Snapshot that was restored; required without a plan, or to compare hashes after "
                 "a compaction or revision bump")
      ->type_name("FILE");
  flags->identity.Declare(app);
  app.add_option("--timeout", flags->wait,
                 "How long to wait for all members to respond and agree; 0: check once")
      ->type_name("DURATION")
      ->capture_default_str();
  flags->connection.Declare(app, "1m", {.limits_requests = true});
  flags->format.Declare(app);
  app.footer(
      "Compares a restored cluster with its plan or snapshot: members, IDs, leader, quorum,\n"
      "revision, hash, keys, leases, alarms and authentication. Keys and hash are compared at\n"
      "the restored revision, and are \"not checked\" if it has been compacted. Hashing blocks\n"
      "a member's writes for seconds per 10 GB. Exits with 1 if a check fails or is\n"
      "\"unknown\".");
  return OnTarget(std::move(flags), RunRestoreCheck);
}

}  // namespace warden::cli
