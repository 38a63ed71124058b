#include <memory>
#include <ostream>
#include <string>
#include <vector>

#include "exporter/app/reclaim_sources.h"
#include "exporter/backup/client.h"
#include "exporter/backup/housekeeper.h"
#include "exporter/backup/preflight.h"
#include "exporter/base/text.h"
#include "exporter/base/visible.h"
#include "exporter/base/wait_notice.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/flags/dry_run.h"
#include "exporter/cli/output/backup_screen.h"
#include "exporter/cli/output/output.h"
#include "exporter/cli/output/progress.h"
#include "exporter/doctor/running_daemon.h"

namespace warden::cli {
namespace {

struct BackupTakeFlags {
  ConfigFlags target;
  DryRunFlag dry_run;
  FormatFlag format;
  std::string backup_class{config::kManualClass};
  std::string hold = "0";
  std::string reason;
  std::string timeout = "1h";
  bool all_members = false;
};

Result<backup::JobRequest> MakeRequest(const BackupTakeFlags& flags) {
  WARDEN_ASSIGN_OR_RETURN(const Milliseconds hold, ParseDuration(flags.hold).WithContext("--pin"));
  backup::Order order{.action = flags.all_members ? config::RuleAction::kSnapshotAllMembers
                                                  : config::RuleAction::kSnapshot,
                      .backup_class = flags.backup_class,
                      .hold = std::chrono::ceil<Seconds>(hold),
                      .reason = ToSingleLine(flags.reason, 256)};
  // Cron runs this command too, so only the flags of an incident unlock etcd's reserve.
  order.may_cross_floor = hold > Milliseconds(0) || flags.all_members;
  if (order.hold > config::kHoldMax)
    return Status(Code::kInvalidArgument, "--pin: must be 10y or less");
  if (order.backup_class.empty() || !HasOnly(order.backup_class, "_.:-")) {
    return Status(Code::kInvalidArgument, "--class: use letters, digits, _ . : and -");
  }
  return backup::JobRequest{.trigger = {.kind = backup::TriggerKind::kManual},
                            .order = std::move(order)};
}

Result<backup::Job> RunRequestedJob(const BackupTakeFlags& flags, CommandEnv& command,
                                    const BackupTarget& target) {
  WARDEN_ASSIGN_OR_RETURN(const Milliseconds timeout, ParseDuration(flags.timeout));
  WARDEN_ASSIGN_OR_RETURN(backup::JobRequest request, MakeRequest(flags));
  return RunBackupJob(command, target, std::move(request), timeout, {});
}

// The process that holds the directory would run the job, so it must be responsive.
Status CheckDirectoryHolder(const std::string& config_file, const BackupTarget& target,
                            const Env& env) {
  const Files::Path& directory = target.backup().directory;
  WARDEN_ASSIGN_OR_RETURN(const auto is_held,
                          IfPresent(env.files.IsLocked(directory / backup::kLockName)));
  if (!is_held.value_or(false)) return {};

  const Result<doctor::DaemonReport> report = [&] {
    const WaitNotice notice(env.progress, "the daemon");
    return doctor::AskDaemon(config_file, *target.cluster, doctor::DaemonTopic::kItself,
                             env.After(backup::ClientOptions().accept_timeout));
  }();
  if (report.ok()) return {};
  if (report.error().code() == Code::kDeadlineExceeded)
    return backup::RequestNotAccepted(directory);
  // The holder can also be another command, or a daemon in another container.
  env.progress.Note("the process that holds " + directory.string() +
                    " was not checked: " + report.error().cause());
  return {};
}

Result<std::vector<snapshot::Source>> PreviewJob(const BackupTakeFlags& flags,
                                                 const BackupTarget& target, CommandEnv& command) {
  const Env env = command.env();
  WARDEN_ASSIGN_OR_RETURN(const backup::JobRequest request, MakeRequest(flags));
  WARDEN_RETURN_IF_ERROR(CheckDirectoryHolder(flags.target.loaded_file(), target, env));
  const auto cluster = etcd::MakeCluster(target.connection, env.clock);
  WARDEN_ASSIGN_OR_RETURN(std::vector<snapshot::Source> members,
                          backup::PreviewSources(*cluster, target.backup().directory, env)
                              .WithContext("back up cluster " + target.cluster->name));
  const backup::ReclaimSources sources =
      app::MakeReclaimSources(*target.cluster, command.ForCopies());
  const backup::Housekeeper housekeeper({.env = env,
                                         .cluster = target.cluster->name,
                                         .directory = target.backup().directory,
                                         .config = target.backup(),
                                         .sources = sources,
                                         .now = env.clock.Now()});
  WARDEN_RETURN_IF_ERROR(housekeeper.PreviewSnapshot(members.front().status, request.order));
  return members;
}

void PrintTaken(Console& console, const BackupTarget& target, const backup::Job& job) {
  for (const std::string& id : job.backup_ids) {
    const auto backup = backup::ReadManifest(MachineFiles(), target.backup().directory, id);
    console.out << "Backup " << ShortId(id) << " saved";
    if (backup.ok()) {
      console.out << ": " << FormatBytes(backup->size_bytes) << " from " << backup->member_name
                  << ", "
                  << (backup->quarantined.empty()
                          ? DescribeChecks(backup->verification_level, backup->attestation)
                          : "QUARANTINED");
    }
    console.out << ".\n";
  }
}

int RunBackupTake(Console& console, const BackupTakeFlags& flags) {
  CommandEnv command(console);
  const auto target = LoadTarget(flags.target, console);
  if (!target.ok() && flags.target.loaded_file().empty()) {
    const Remedy save("to save a single snapshot, run ", {"snapshot save", {"FILE"}});
    return Fail(console, kUsage, target.error().AndRemedy(save));
  }
  if (!target.ok()) return Fail(console, kUsage, target.error());
  if (flags.dry_run.given()) {
    if (const auto request = MakeRequest(flags); !request.ok())
      return Fail(console, kUsage, request.error());
    const auto sources = PreviewJob(flags, *target, command);
    return flags.dry_run.PreviewSnapshot(console, flags.format.format(), sources,
                                         target->backup().directory.string(), flags.all_members);
  }
  const Result<backup::Job> job = RunRequestedJob(flags, command, *target);
  if (!job.ok()) return FailOnFlags(console, job.error());
  if (console.is_screen()) {
    PrintTaken(console, *target, *job);
  } else {
    Print(console, flags.format.format(), {"JOB", "STATE", "BACKUPS"},
          {{job->id, std::string(JobStateName(job->state)), Join(job->backup_ids, " ")}},
          Json::array({ToJson(*job)}));
  }
  for (const std::string& note : job->notes) Note(console, Visible(note));
  if (job->state == backup::JobState::kSucceeded) return kSuccess;
  Status failure = job->failure();
  if (job->database_bytes && !job->order.may_cross_floor)
    failure = failure.AndRemedy("in an emergency, add --pin 1d to use the reserved space");
  return Fail(console, kFailed, failure);
}

}  // namespace

Run DeclareBackupTake(CLI::App& app) {
  auto flags = std::make_shared<BackupTakeFlags>();
  flags->target.Declare(app);
  app.add_option("--reason", flags->reason,
                 "Note to store with the backup; `backup list` shows it");
  app.add_option("--pin", flags->hold, "Protect the backup from retention this long, such as 30d")
      ->type_name("DURATION");
  app.add_option("--class", flags->backup_class, "Backup class, which selects the retention rule")
      ->type_name("NAME")
      ->capture_default_str();
  app.add_flag("--all-members", flags->all_members, "Take one backup from every member");
  app.add_option("--timeout", flags->timeout, "Timeout for the backup")
      ->type_name("DURATION")
      ->capture_default_str();
  flags->format.Declare(app);
  flags->dry_run.Declare(app, "Show which member would be backed up");
  app.footer(
      "Takes and verifies a backup, then applies retention. If the daemon is running, it does\n"
      "the work and uploads the copies. Otherwise, run `backup copy` afterwards.");
  return [flags](Console& console) { return RunBackupTake(console, *flags); };
}

}  // namespace warden::cli
