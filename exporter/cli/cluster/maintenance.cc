// `maintenance start` and `maintenance end`.
#include "exporter/upkeep/maintenance.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "exporter/app/reclaim_sources.h"
#include "exporter/backup/housekeeper.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/cli/cluster/member_session.h"
#include "exporter/cli/command.h"
#include "exporter/cli/flags/backup_target.h"
#include "exporter/cli/flags/connection.h"
#include "exporter/cli/flags/dry_run.h"
#include "exporter/cli/output/confirm.h"
#include "exporter/doctor/maintenance.h"
#include "exporter/health/backup_sample.h"
#include "exporter/machine/preflight.h"
#include "exporter/machine/restart_check.h"
#include "exporter/snapshot/source.h"
#include "exporter/upkeep/claim.h"
#include "exporter/upkeep/local_member.h"

namespace warden::cli {
namespace {

struct MaintenanceFlags {
  ConnectionFlags connection;
  FormatFlag format;
  DryRunFlag dry_run;
  std::string member;
  std::string duration = "30m";
  std::string timeout = "30m";
  std::vector<std::string> ignored;
  bool waits = false;

  bool Ignores(std::string_view check) const { return std::ranges::count(ignored, check) > 0; }
};

class MaintenanceCommand {
 public:
  MaintenanceCommand(Console& console, const MaintenanceFlags& flags,
                     const ConnectionFlags::Target& target, const upkeep::MemberContext& context)
      : console_(console),
        flags_(flags),
        target_(target),
        context_(context),
        env_(context.env),
        store_(etcd::MakeMaintenanceStore(target.options, context.env.clock)) {}

  Status Start() {
    upkeep::MaintenanceRequest request = MakeRequest();
    WARDEN_ASSIGN_OR_RETURN(request.duration, ParseDuration(flags_.duration).WithContext("--for"));
    if (request.duration < Seconds(1) || request.duration > etcd::kMaintenanceMax)
      return {Code::kInvalidArgument, "--for: must be between 1s and 24h"};
    request.allows_unhealthy_members = flags_.Ignores("members");
    request.check_restart = [this](const upkeep::Look& cluster_state, const etcd::Member& member) {
      return CheckRestart(cluster_state, member);
    };
    request.ensure_backup = [this](const upkeep::Look& cluster_state) {
      return EnsureBackup(cluster_state)
          .AndRemedy("to continue without a backup, add --ignore backup");
    };
    request.announce = [this](const upkeep::MaintenanceOutcome& opened) {
      WarnAboutMonitoring(opened);
    };
    const auto lock = upkeep::MakeMemberLock(target_.options, env_.clock);
    WARDEN_ASSIGN_OR_RETURN(const upkeep::MaintenanceOutcome outcome,
                            upkeep::StartMaintenance(request, context_, *store_, *lock));

    const std::string& name = outcome.member.name;
    const Invocation end{"maintenance end", {name, "--wait"}};
    Report(outcome,
           fmt::format("{} is in maintenance until {} and can be stopped; afterward, run `{}`",
                       name, Absolute(outcome.window->until), console_.printer(end)),
           fmt::format("put {} in maintenance for {}", name, FormatDuration(request.duration)));
    return {};
  }

  Status End() {
    WARDEN_ASSIGN_OR_RETURN(const upkeep::MaintenanceOutcome outcome,
                            upkeep::EndMaintenance(MakeRequest(), context_, *store_));
    const std::string& name = outcome.member.name;
    if (outcome.window) {
      Report(outcome, name + " has caught up, and its maintenance has ended",
             "end the maintenance of " + name);
    } else {
      Report(outcome, name + " is up to date and was not in maintenance",
             fmt::format("do nothing, because {} is not in maintenance", name));
    }
    return {};
  }

 private:
  upkeep::MaintenanceRequest MakeRequest() const {
    return {.find_member =
                [this](const upkeep::Look& cluster_state) { return FindMember(cluster_state); },
            .is_preview = flags_.dry_run.given(),
            .waits = flags_.waits};
  }

  Result<etcd::Member> FindMember(const upkeep::Look& cluster_state) const {
    if (!flags_.member.empty()) {
      WARDEN_ASSIGN_OR_RETURN(const etcd::Member* member, cluster_state.FindNamed(flags_.member));
      return *member;
    }
    return upkeep::FindMemberOfThisHost(cluster_state, ListInstalled(), env_);
  }

  std::vector<machine::InstalledEtcd> ListInstalled() const {
    return machine::FindInstalled(env_.files, machine::ThisMachine())
        .IgnoreError("the member is then found by its address, and reported as not checked")
        .value_or(std::vector<machine::InstalledEtcd>());
  }

  Status CheckRestart(const upkeep::Look& cluster_state, const etcd::Member& member) const {
    // A member that is down already cannot be lost by stopping it.
    if (flags_.Ignores("restart") || !cluster_state.Diagnose().Works(member.id)) return {};
    Status unchecked(Code::kNotFound, "its settings were not found on this host");
    Status problems;
    for (const machine::RestartCheck& check :
         machine::CheckRestarts(ListInstalled(), cluster_state.members, {member.id}, env_)) {
      if (check.member_id != member.id) continue;
      unchecked = check.unchecked;
      for (const machine::Mismatch& each : check.problems)
        problems = machine::JoinErrors(problems, each.problem);
    }
    if (!problems.ok()) {
      return problems.WithContext(member.name + " would not survive a restart")
          .AndRemedy("to continue anyway, add --ignore restart");
    }
    if (!unchecked.ok()) {
      env_.progress.Step("it was not checked whether " + member.name +
                         " would survive a restart: " + unchecked.cause());
    }
    return {};
  }

  Status EnsureBackup(const upkeep::Look& cluster_state) {
    if (flags_.Ignores("backup")) return {};
    if (!target_.cluster.backup || target_.config_file.empty()) {
      env_.progress.Step("backups were not checked, because none are configured on this host");
      return {};
    }
    const ConfigFlags config(target_.config_file, target_.cluster.name);
    WARDEN_ASSIGN_OR_RETURN(const BackupTarget backups, LoadTarget(config, console_));
    const auto listing = backup::ReadSummary(env_.files, backups.backup().directory);
    if (!listing.ok() && listing.error().code() != Code::kNotFound) return listing.error();

    const WallTime now = env_.clock.Now();
    const auto newest = listing.ok() ? (*listing)->newest_good : std::nullopt;
    const bool is_recent = newest && upkeep::IsRecentBackup(*newest, cluster_state, now);
    if (is_recent && MatchesCluster(*newest, backups.backup().directory, cluster_state)) {
      env_.progress.Step("the latest backup was taken " + Relative(newest->created, now));
      return {};
    }
    const char* const reason = is_recent ? "the latest could not be matched to the cluster's data"
                                         : "there is none from the last hour";
    env_.progress.Step(fmt::format("{} a backup, because {}",
                                   flags_.dry_run.given() ? "would take" : "take", reason));
    return flags_.dry_run.given() ? CheckRoomForBackup(backups, cluster_state)
                                  : TakeBackup(backups);
  }

  Status CheckRoomForBackup(const BackupTarget& backups, const upkeep::Look& cluster_state) const {
    const std::vector<snapshot::Source> members = snapshot::RankSources(cluster_state.view);
    if (members.empty()) return {Code::kUnavailable, "no member can send a snapshot"};
    CommandEnv command(console_);
    const backup::ReclaimSources sources =
        app::MakeReclaimSources(*backups.cluster, command.ForCopies());
    const backup::Housekeeper housekeeper({.env = env_,
                                           .cluster = backups.cluster->name,
                                           .directory = backups.backup().directory,
                                           .config = backups.backup(),
                                           .sources = sources,
                                           .now = env_.clock.Now()});
    return housekeeper.PreviewSnapshot(members.front().status, {});
  }

  bool MatchesCluster(const backup::Manifest& manifest, const Files::Path& directory,
                      const upkeep::Look& cluster_state) const {
    // An empty cluster has no writes to compare, and --wait must not back it up on every attempt.
    if (manifest.id == taken_id_) return true;
    const auto reads = etcd::MakeReads(target_.options, env_.clock);
    const Files::Path path = directory / backup::SnapshotName(manifest.id);
    const auto has_writes =
        health::HasWritesOfSnapshot(path, manifest.revision.value_or(0), cluster_state.view, *reads,
                                    context_.look_timeout, env_)
            .IgnoreError("a new backup is taken instead");
    return has_writes == mvcc::Answer::kYes;
  }

  Status TakeBackup(const BackupTarget& backups) {
    const backup::JobRequest request{.trigger = {.kind = backup::TriggerKind::kManual},
                                     .order = {.action = config::RuleAction::kSnapshot,
                                               .backup_class = std::string(config::kManualClass)}};
    CommandEnv command(console_);
    WARDEN_ASSIGN_OR_RETURN(const backup::Job job,
                            RunBackupJob(command, backups, request, context_.timeout, env_.stop));
    // A failed job has `database_bytes` only if it lacked disk space. Reboot daemons and playbooks
    // run this command too, so it never uses the reserved space. Only an operator may decide that.
    if (job.state == backup::JobState::kFailed && job.database_bytes) {
      return job.failure().AndRemedy(
          {"to use the reserved space, first run ", {"backup take", {"--pin", "1d"}}});
    }
    if (job.state != backup::JobState::kSucceeded) return job.failure();
    for (const std::string& id : job.backup_ids) {
      WARDEN_ASSIGN_OR_RETURN(const backup::Manifest taken,
                              backup::ReadManifest(env_.files, backups.backup().directory, id));
      if (!taken.quarantined.empty())
        return {Code::kDataLoss, "the new backup was quarantined: " + taken.quarantined};
      taken_id_ = id;
    }
    return {};
  }

  void WarnAboutMonitoring(const upkeep::MaintenanceOutcome& outcome) {
    const auto query_daemon = [this] {
      return doctor::AskDaemon(target_.config_file, target_.cluster, doctor::DaemonTopic::kCluster,
                               env_.After(2 * target_.timeout));
    };
    doctor::MonitoringCheck check{
        .query_daemon = query_daemon,
        .is_member_local = upkeep::HasLocalAddress(outcome.member, env_),
        .has_replicas = target_.cluster.backup && target_.cluster.backup->lock};
    if (!flags_.dry_run.given()) check.until = outcome.window->until;

    warnings_.clear();  // from an earlier attempt
    for (const doctor::MonitoringWarning& each : doctor::CheckMonitoring(check, env_)) {
      warnings_.push_back({{"reason", each.reason.name}, {"text", each.text}});
      Note(console_, "warning: " + each.text);
    }
  }

  void Report(const upkeep::MaintenanceOutcome& outcome, const std::string& done,
              const std::string& action) {
    const Json json = {{"member", outcome.member.name},
                       {"member_id", FormatId(outcome.member.id)},
                       {"until", outcome.window ? Json(FormatTime(outcome.window->until)) : Json()},
                       {"changed", outcome.window && !flags_.dry_run.given()},
                       {"warnings", warnings_}};
    flags_.dry_run.Report(console_, flags_.format.format(), done, action, json);
  }

  Console& console_;
  const MaintenanceFlags& flags_;
  const ConnectionFlags::Target& target_;
  const upkeep::MemberContext& context_;
  const Env& env_;
  const std::unique_ptr<etcd::MaintenanceStore> store_;
  std::vector<Json> warnings_;
  std::string taken_id_;  // the backup that this command has taken
};

using MaintenanceVerb = Status (MaintenanceCommand::*)();

int RunMaintenance(Console& console, const MaintenanceFlags& flags, MaintenanceVerb verb) {
  const auto timeout = ParseDuration(flags.timeout).WithContext("--timeout");
  if (!timeout.ok()) return Fail(console, kUsage, timeout.error());
  const SystemClock clock;
  const auto target = flags.connection.Resolve(clock, console, {.asks_peers = true});
  if (!target.ok()) return Fail(console, kUsage, target.error());

  MemberSession session(console, flags.format.format(), *target, clock, *timeout);
  upkeep::MemberContext context = session.context();
  context.pause = Seconds(1);
  MaintenanceCommand command(console, flags, *target, context);
  return ExitCode(console, (command.*verb)());
}

void DeclareMaintenanceFlags(CLI::App& app, MaintenanceFlags& flags, const std::string& condition) {
  app.add_option("member", flags.member, "Name or ID of the member. Default: the one on this host")
      ->type_name("NAME|ID");
  flags.connection.Declare(app, "5s", {.limits_requests = true});
  app.add_flag("--wait", flags.waits, "Wait until " + condition);
  app.add_option("--timeout", flags.timeout, "How long to wait")
      ->type_name("DURATION")
      ->capture_default_str();
  flags.dry_run.Declare(app, "Check that " + condition);
  app.add_flag("--yes")->description("Accepted for consistency; this command never prompts");
  flags.format.Declare(app, kTextFormats);
}

}  // namespace

Run DeclareMaintenanceStart(CLI::App& app) {
  auto flags = std::make_shared<MaintenanceFlags>();
  app.add_option("--for", flags->duration, "Length of the window, up to 24h")
      ->type_name("DURATION")
      ->capture_default_str();
  DeclareMaintenanceFlags(app, *flags, "the cluster can spare the member");
  DeclareIgnore(app, flags->ignored, {"backup", "members", "restart"}, "Skip this check");
  app.footer(
      "Succeeds if the other members are healthy and none is in maintenance. On the member's\n"
      "host, also checks that it would survive a restart. Ensures a recent backup and moves\n"
      "leadership away. Until the window expires, the member can be down without an alert.\n"
      "Does not stop etcd. Run it again to extend the window.");
  return [flags](Console& console) {
    return RunMaintenance(console, *flags, &MaintenanceCommand::Start);
  };
}

Run DeclareMaintenanceEnd(CLI::App& app) {
  auto flags = std::make_shared<MaintenanceFlags>();
  DeclareMaintenanceFlags(app, *flags, "the member has caught up");
  app.footer("Succeeds once the member has caught up, even if it has no window.");
  return [flags](Console& console) {
    return RunMaintenance(console, *flags, &MaintenanceCommand::End);
  };
}

}  // namespace warden::cli
