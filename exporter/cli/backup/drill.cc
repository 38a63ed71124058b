// Rehearse a restore, and show how earlier rehearsals went.
#include <memory>
#include <optional>
#include <ostream>
#include <string>
#include <vector>

#include "exporter/base/interruption.h"
#include "exporter/base/text.h"
#include "exporter/base/visible.h"
#include "exporter/cli/backup/unknown_backup.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/flags/dry_run.h"
#include "exporter/cli/flags/source_flags.h"
#include "exporter/cli/output/backup_screen.h"
#include "exporter/cli/output/output.h"
#include "exporter/drill/choice.h"
#include "exporter/drill/drill.h"
#include "exporter/recovery_point/lookup.h"
#include "exporter/recovery_point/resolve.h"

namespace warden::cli {
namespace {

const Row kDrillHeader = {"DRILL",       "BACKUP", "SOURCE", "TRIGGER", "ETCD",
                          "RESTORED IN", "KEYS",   "HASH",   "RESULT"};

struct DrillFlags {
  ConfigFlags target;
  DryRunFlag dry_run;
  FormatFlag format;
  std::string id = "latest";
  std::vector<std::string> etcd;
  std::string scratch;
  std::string timeout;
  std::string from;
  IdentityFlag identity;
  std::string probe;
  bool history = false;
};

std::string DescribeHash(const std::optional<bool>& compared) {
  if (!compared) return "-";
  return *compared ? "compared" : "not compared";
}

std::string DescribeDrillResult(const drill::DrillReceipt& receipt) {
  if (receipt.is_files_only()) return "files only";
  return receipt.succeeded ? "ok" : receipt.failed_step + ": " + receipt.error;
}

Row ToRow(const drill::DrillReceipt& receipt) {
  return {receipt.id,
          receipt.backup_id.empty() ? "-" : receipt.backup_id,
          receipt.Source(),
          std::string(backup::TriggerName(receipt.trigger)),
          receipt.etcd_version.empty() ? "-" : receipt.etcd_version,
          receipt.restore_duration ? drill::FormatTook(*receipt.restore_duration) : "-",
          receipt.keys ? std::to_string(*receipt.keys) : "-",
          DescribeHash(receipt.hash_compared),
          DescribeDrillResult(receipt)};
}

void PrintReceipts(Console& console, const DrillFlags& flags,
                   const std::vector<drill::DrillReceipt>& receipts) {
  std::vector<Row> rows;
  Json json = Json::array();
  for (const drill::DrillReceipt& receipt : receipts) {
    rows.push_back(ToRow(receipt));
    json.push_back(ToJson(receipt));
  }
  Print(console, flags.format.format(), kDrillHeader, rows, json);
}

// What the configuration asks for, and what the flags say instead. kInvalidArgument if they make
// no sense.
Result<drill::DrillRequest> MakeRequest(const DrillFlags& flags, const BackupTarget& target) {
  drill::DrillRequest request{.cluster = target.cluster->name,
                              .backup = target.backup(),
                              .drill = target.backup().drill.value_or(config::DrillConfig{}),
                              .trigger = backup::TriggerKind::kManual,
                              .backup_id = flags.id,
                              .destination = flags.from};
  WARDEN_RETURN_IF_ERROR(recovery_point::CheckNamesBackup(flags.id));
  if (!flags.identity.file().empty()) request.drill.age_identity_file = flags.identity.file();
  if (!flags.from.empty()) {
    WARDEN_ASSIGN_OR_RETURN(
        const config::DestinationConfig* destination,
        recovery_point::ChooseDestination(*target.cluster, flags.from, "--destination"));
    request.destination = destination->name;
    // A forgotten flag must not be recorded as a failed drill, which raises an alert. An older
    // copy may predate the encryption.
    if (flags.id == recovery_point::kLatest && destination->encrypts() &&
        request.drill.age_identity_file.empty()) {
      return Status(Code::kInvalidArgument, "the copies at " + destination->name + " are encrypted",
                    "add --key-file with recovery.key or another private key for them");
    }
  }
  if (!flags.etcd.empty()) request.drill.etcd.assign(flags.etcd.begin(), flags.etcd.end());
  if (!flags.scratch.empty()) request.drill.scratch = flags.scratch;
  if (!flags.probe.empty()) request.drill.probe = {flags.probe};
  if (!flags.timeout.empty()) {
    WARDEN_ASSIGN_OR_RETURN(const Milliseconds timeout, ParseDuration(flags.timeout));
    request.drill.timeout = std::chrono::ceil<Seconds>(timeout);
  }
  return request;
}

// Like any command that only reads, it falls back on this host's data if it cannot read the newer.
void UseTimeline(Console& console, const recovery_point::Resolution& resolved,
                 drill::DrillRequest& request) {
  request.timeline = resolved.timeline;
  if (!resolved.local || !resolved.backup || !resolved.backup->stored) return;
  const std::string& destination = resolved.timeline.value().destination;
  if (drill::CanOpen(backup::Brief::Of(*resolved.backup), request.drill)) {
    request.destination = destination;
    return;
  }
  Note(console, "warning: \"latest\" is backup " + resolved.backup->id + " at " + destination +
                    ", which needs --key-file; testing this host's newest backup instead");
  request.timeline = resolved.local;
}

int RunHistory(Console& console, const DrillFlags& flags, CommandEnv& command,
               const BackupTarget& target) {
  const drill::DrillStore store(command.files(), target.backup().directory);
  const auto kept = store.Load(command.log());
  if (!kept.ok()) return Fail(console, kFailed, kept.error());
  if (console.is_screen()) {
    console.out << FormatDrills(console, kept->receipts, command.clock().Now());
  } else {
    PrintReceipts(console, flags, kept->receipts);
  }
  return kept->unread.ok() ? kSuccess : Fail(console, kFailed, kept->unread);
}

Result<drill::DrillReceipt> RunAndShowSteps(Console& console, const DrillFlags& flags,
                                            const drill::DrillRequest& request, const Env& env,
                                            Status& failure) {
  ProgressMeter meter(console, env.clock, "drill");
  const auto show = [&](const Finding& step) {
    if (console.is_screen()) {
      meter.ShowText("the drill is running; its last step was: " + step.subject);
    } else if (flags.format.format() == Format::kTable) {  // the JSON has the steps
      console.out << (step.ok() ? "ok    " : "FAIL  ") << step.subject << " ("
                  << drill::FormatTook(step.took) << "): " << ToSingleLine(step.found) << std::endl;
    }
  };
  const auto keep = [&](const Status& error) {
    failure = error.WithCause(ToSingleLine(error.cause()));
  };
  const auto announce_wait = [&](const Status& reason, Seconds longest) {
    Note(console, reason.cause() + "; waiting for at most " + FormatDuration(longest));
  };
  return drill::RunDrill(
      request, {.env = env, .on_step = show, .on_failure = keep, .on_wait = announce_wait},
      env.stop);
}

int RunDrillCommand(Console& console, const DrillFlags& flags) {
  const Interruption interruption;
  CommandEnv command(console);
  const auto target = LoadTarget(flags.target, console);
  if (!target.ok()) return Fail(console, kUsage, target.error());
  if (flags.history) return RunHistory(console, flags, command, *target);
  if (flags.id == "list" || flags.id == "history" || flags.id == "status") {
    return Fail(console, kUsage,
                {Code::kInvalidArgument, "\"" + flags.id + "\" is not a backup ID",
                 Remedy("", {"drill", {"--history"}}, " lists the past drills")});
  }
  auto request = MakeRequest(flags, *target);
  if (!request.ok()) return Fail(console, kUsage, request.error());
  const Status learnt =
      LearnCopiesOfDestination(flags.target, *target->cluster, false, command).status();
  if (!learnt.ok()) return Fail(console, kFailed, learnt);
  if (!flags.target.has_place() && !flags.dry_run.given()) {
    const Deadline deadline{SteadyTime::max(), interruption.token()};
    RefreshCopies(*target->cluster, flags.from, false, command, deadline);
    if (flags.from.empty()) RefreshCopiesIfUnknown(*target->cluster, flags.id, command, deadline);
  }
  const recovery_point::Request source{.source = flags.id,
                                       .cluster = target->cluster,
                                       .destination = flags.from,
                                       .fetch = {.identity_file = request->drill.age_identity_file},
                                       .source_flag = ""};
  if (flags.dry_run.given()) {
    const auto state = PreviewState(source, command.env(interruption.token()));
    if (!state.ok()) return Fail(console, kFailed, state.error());
    flags.dry_run.Report(console, flags.format.format(), "", "test restoring " + *state,
                         {{"state", *state}});
    return kSuccess;
  }
  const auto resolved = recovery_point::ResolveAndWarn(source, command.env(interruption.token()));
  if (!resolved.ok()) return Fail(console, kFailed, resolved.error());
  UseTimeline(console, *resolved, *request);
  Status failure;
  const auto receipt =
      RunAndShowSteps(console, flags, *request, command.env(interruption.token()), failure);
  if (!receipt.ok()) return Fail(console, kFailed, receipt.error());
  if (console.is_screen()) {
    console.out << FormatDrill(console, *receipt);
  } else {
    PrintReceipts(console, flags, {*receipt});
  }
  for (const std::string& note : receipt->notes) Note(console, Visible(note));
  if (!receipt->failed()) return kSuccess;
  return Fail(console, kFailed, failure.WithContext(receipt->failed_step));
}

}  // namespace

Run DeclareDrill(CLI::App& app) {
  auto flags = std::make_shared<DrillFlags>();
  app.add_option("id", flags->id, "Backup ID, or \"latest\"")
      ->type_name("ID")
      ->capture_default_str();
  flags->target.Declare(app);
  app.add_option("--etcd", flags->etcd, "etcd binary to start; repeatable, one per version")
      ->type_name("PATH");
  app.add_option("--scratch", flags->scratch, "Scratch directory for the restore")
      ->type_name("DIR");
  app.add_option("--timeout", flags->timeout, "Timeout for the whole drill")->type_name("DURATION");
  app.add_option("--destination", flags->from,
                 std::string("Test the copy at this destination") + kDestinationHelp)
      ->type_name(kDestinationType);
  DeclareKeyFile(app);
  flags->identity.Declare(app);
  app.add_option("--probe", flags->probe, "Executable to run against the restored etcd")
      ->type_name("PATH");
  app.add_flag("--history", flags->history, "List recent drills instead of running one");
  flags->format.Declare(app);
  flags->dry_run.Declare(app, "Show which backup would be tested");
  app.footer(
      "Restores a backup into a scratch directory, starts a temporary etcd on it, checks the\n"
      "data and cleans up. The live cluster is never contacted. Without a suitable etcd\n"
      "binary, only the files are verified. Flags default to the values in the configuration.");
  return [flags](Console& console) { return RunDrillCommand(console, *flags); };
}

}  // namespace warden::cli
