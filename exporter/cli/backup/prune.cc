#include <algorithm>
#include <memory>
#include <ostream>
#include <string>

#include "exporter/backup/loss_record.h"
#include "exporter/backup/prune.h"
#include "exporter/base/interruption.h"
#include "exporter/base/text.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/output/backup_screen.h"
#include "exporter/cli/output/output.h"
#include "exporter/offsite/copier.h"
#include "exporter/recovery_point/lookup.h"

namespace warden::cli {
namespace {

struct BackupPruneFlags {
  ConfigFlags target;
  FormatFlag format;
  std::string destination;
  bool dry_run = false;
  bool explain = false;
};

void PrintDecisions(Console& console, const BackupPruneFlags& flags,
                    const std::vector<backup::RetentionDecision>& decisions) {
  std::vector<Row> rows;
  Json json = Json::array();
  for (const backup::RetentionDecision& decision : decisions) {
    if (decision.keep && !flags.explain && !console.is_verbose) continue;
    rows.push_back({console.is_screen() ? ShortId(decision.id) : decision.id,
                    decision.keep ? "keep" : "delete", decision.reason});
    json.push_back({{"id", decision.id}, {"keep", decision.keep}, {"reason", decision.reason}});
  }
  if (console.is_screen()) {
    console.out << "Retention " << (flags.dry_run ? "would delete " : "deletes ")
                << std::ranges::count(decisions, false, &backup::RetentionDecision::keep) << " of "
                << Count(decisions.size(), "backup") << ".\n";
    if (flags.explain) {
      console.out << "The rules count each class on its own, such as scheduled and manual.\n";
    } else if (rows.size() < decisions.size()) {
      console.out << "--explain shows why each backup is kept.\n";
    }
    if (!rows.empty()) console.out << "\n";
  }
  Print(console, flags.format.format(), {"ID", "DECISION", "REASON"}, rows, json);
}

int PruneDestination(const BackupPruneFlags& flags, const config::ClusterConfig& cluster,
                     CommandEnv& command) {
  Console& console = command.console();
  const auto chosen =
      recovery_point::ChooseDestination(cluster, flags.destination, "--destination");
  if (!chosen.ok()) return Fail(console, kUsage, chosen.error());
  if (!(*chosen)->retention) {
    return Fail(console, kUsage,
                Status(Code::kInvalidArgument,
                       "destination " + (*chosen)->name +
                           " has no retention in the configuration, so every copy is kept"));
  }
  const Interruption interruption;
  const auto decisions =
      offsite::DestinationCopier(offsite::CopySourceOf(cluster), **chosen, command.ForCopies())
          .Prune(flags.dry_run, {.at = SteadyTime::max(), .stop = interruption.token()});
  if (!decisions.ok()) return Fail(console, kFailed, decisions.error());
  PrintDecisions(console, flags, *decisions);
  if (!flags.dry_run && flags.format.format() == Format::kTable) {
    console.out << "deleted "
                << std::ranges::count(*decisions, false, &backup::RetentionDecision::keep) << "\n";
  }
  return kSuccess;
}

int RunBackupPrune(Console& console, const BackupPruneFlags& flags) {
  CommandEnv command(console);
  const auto target = LoadTarget(flags.target, console);
  if (!target.ok()) return Fail(console, kUsage, target.error());
  const Status may_delete =
      backup::CheckRetentionMayDelete(command.files(), target->backup().directory);
  if (!may_delete.ok()) return Fail(console, kFailed, may_delete);
  if (!flags.destination.empty()) return PruneDestination(flags, *target->cluster, command);
  const config::BackupConfig& config = target->backup();
  if (!config.retention) {
    return Fail(console, kUsage,
                Status(Code::kInvalidArgument,
                       "cluster " + target->cluster->name +
                           " has no retention in the configuration, so every backup is kept"));
  }
  const auto listing = backup::ListBackups(command.files(), config.directory);
  if (!listing.ok()) return Fail(console, kFailed, listing.error());
  const WallTime now = command.clock().Now();
  const auto decisions = backup::PlanPruning(command.files(), config.directory,
                                             *backup::Summarize(*listing), *config.retention, now);
  if (!decisions.ok()) return Fail(console, kFailed, decisions.error());
  PrintDecisions(console, flags, *decisions);
  if (flags.dry_run) return kSuccess;
  const auto pruned = backup::Prune(command.files(), config.directory, *config.retention, now);
  const Status failure = pruned.ok() ? pruned->failure : pruned.error();
  if (pruned.ok() && flags.format.format() == Format::kTable) {
    console.out << "deleted " << pruned->deleted.size() << "\n";
  }
  return failure.ok() ? kSuccess : Fail(console, kFailed, failure);
}

}  // namespace

Run DeclareBackupPrune(CLI::App& app) {
  auto flags = std::make_shared<BackupPruneFlags>();
  flags->target.Declare(app);
  app.add_option("--destination", flags->destination,
                 "Prune this destination instead of the backup directory")
      ->type_name("NAME");
  app.add_flag("--dry-run", flags->dry_run,
               "List the backups that would be deleted; change nothing");
  app.add_flag("--explain", flags->explain, "Show why each backup is kept or deleted");
  flags->format.Declare(app);
  app.footer(
      "Applies the configured retention rules. The daemon does this automatically after each\n"
      "backup. To keep more or fewer backups, edit `retention.rules` in the configuration, as in\n"
      "[{keep_last: 3, daily: 7}], and reload the daemon. Each destination has its own rules.");
  return [flags](Console& console) { return RunBackupPrune(console, *flags); };
}

}  // namespace warden::cli
