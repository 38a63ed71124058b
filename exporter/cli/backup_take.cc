#include <algorithm>
#include <memory>
#include <ostream>
#include <string>

#include "exporter/backup/worker.h"
#include "exporter/base/text.h"
#include "exporter/base/visible.h"
#include "exporter/cli/backup_target.h"
#include "exporter/cli/output.h"

namespace warden::cli {
namespace {

constexpr Milliseconds kLook{100};
// A daemon looks for requests every second; one that has not within the second of these is stuck.
// One that is being restarted has the first to come back before its place is taken.
constexpr Seconds kRestartMax{5};
constexpr Seconds kPickUpMax{15};
constexpr int kLooksPerOpen = 10;

struct BackupTakeFlags {
  BackupFlags target;
  FormatFlag format;
  std::string backup_class{config::kManualClass};
  std::string hold = "0";
  std::string timeout = "1h";
  bool all_members = false;
};

Result<backup::JobRequest> MakeRequest(const BackupTakeFlags& flags) {
  WARDEN_ASSIGN_OR_RETURN(const Milliseconds hold, ParseDuration(flags.hold));
  backup::Order order{.action = flags.all_members ? config::RuleAction::kSnapshotAllMembers
                                                  : config::RuleAction::kSnapshot,
                      .backup_class = flags.backup_class,
                      .hold = std::chrono::ceil<Seconds>(hold)};
  if (order.hold > config::kHoldMax)
    return Status(Code::kInvalidArgument, "--hold: give a time of 10y or less");
  if (order.backup_class.empty() || !HasOnly(order.backup_class, "_.:-")) {
    return Status(Code::kInvalidArgument, "--class: use letters, digits, _ . : and -");
  }
  return backup::JobRequest{.trigger = {.kind = backup::TriggerKind::kManual},
                            .order = std::move(order)};
}

// Leaves out what concerns a job, because the command reports its job itself.
class LogWithoutJobs final : public Logger {
 public:
  explicit LogWithoutJobs(Logger& log) : log_(log) {}
  void Log(LogLevel level, std::string_view message,
           std::initializer_list<LogField> fields) override {
    if (std::ranges::count(fields, "job", &LogField::key) == 0) log_.Log(level, message, fields);
  }

 private:
  Logger& log_;
};

Result<std::unique_ptr<backup::Worker>> OpenWorker(BackupTools& tools, const BackupTarget& target,
                                                   Logger& log) {
  const config::ClusterConfig& cluster = *target.cluster;
  backup::Settings settings{.cluster = etcd::MakeCluster(etcd::OptionsOf(cluster), tools.clock()),
                            .config = target.backup()};
  // This process is here for one backup, not for the schedules.
  settings.config.schedules.clear();
  return backup::Worker::Open(
      cluster.name, target.backup().directory, std::move(settings),
      {tools.files(), tools.clock(), log, tools.instruments(), Milliseconds(1000)});
}

// One backup, by whoever holds the catalogue: a daemon, another command, or this process.
class Taker {
 public:
  Taker(Console& console, BackupTools& tools, const BackupTarget& target, SteadyTime end)
      : console_(console),
        tools_(tools),
        log_(tools.log()),
        target_(target),
        directory_(target.backup().directory),
        end_(end) {}

  Result<backup::Job> RunJob(backup::JobRequest request) {
    auto worker = OpenWorker(tools_, target_, log_);
    if (!worker.ok() && worker.error().code() != Code::kFailedPrecondition) return worker.error();
    if (worker.ok()) {
      (*worker)->Start({});
      WARDEN_ASSIGN_OR_RETURN(id_, (*worker)->Reserve(std::move(request)));
      WARDEN_RETURN_IF_ERROR((*worker)->Confirm(id_));
      return AwaitHere(**worker);
    }
    WARDEN_RETURN_IF_ERROR(Ask(std::move(request)));
    return AwaitAnswer();
  }

 private:
  Status Ask(backup::JobRequest request) {
    const backup::Job job{.id = backup::NewId(tools_.clock()),
                          .trigger = std::move(request.trigger),
                          .order = std::move(request.order),
                          .created = tools_.clock().Now()};
    id_ = job.id;
    WARDEN_ASSIGN_OR_RETURN(
        const backup::JobStore requests,
        backup::JobStore::Attach(tools_.files(), directory_ / backup::kRequestsName));
    Status saved = requests.Save(job);
    // A daemon that starts at this moment clears up what looks like a leftover.
    return saved.code() == Code::kNotFound ? requests.Save(job) : saved;
  }

  Result<backup::Job> AwaitHere(backup::Worker& worker) {
    while (std::chrono::steady_clock::now() < end_) {
      const std::optional<backup::Job> job = worker.Find(id_);
      if (job && job->ended()) return *job;
      if (job) TellOfFailure(*job);
      Pause(kLook, {});
    }
    return TooLate();
  }

  // The job's file is the answer. Whoever held the catalogue may have ended since: then it is ours
  // to carry out.
  Result<backup::Job> AwaitAnswer() {
    const Files::Path answer = directory_ / backup::kJobsName / (id_ + ".json");
    const Files::Path request = directory_ / backup::kRequestsName / (id_ + ".json");
    const SteadyTime asked = std::chrono::steady_clock::now();
    for (int look = 1; std::chrono::steady_clock::now() < end_; ++look) {
      const Result<backup::Job> job = LoadRecord<backup::Job>(tools_.files(), answer);
      if (job.status().code() == Code::kDataLoss || (job.ok() && job->ended())) return job;
      if (job.ok()) TellOfFailure(*job);
      const auto waited = std::chrono::steady_clock::now() - asked;
      if (waited >= kRestartMax && look % kLooksPerOpen == 0) {
        auto worker = OpenWorker(tools_, target_, log_);
        if (worker.ok()) {
          (*worker)->Start({});
          return AwaitHere(**worker);
        }
        if (waited >= kPickUpMax && tools_.files().Remove(request).ok()) {
          return Status(Code::kUnavailable,
                        "another process holds " + directory_.string() +
                            " and did not accept the request for a backup; look at its log: its "
                            "queue may be full, or the process may be stopped");
        }
      }
      Pause(kLook, {});
    }
    // Unless somebody has taken it by now, nobody is to do it later.
    tools_.files().Remove(request).ok();
    return TooLate();
  }

  // Prints each failed attempt once.
  void TellOfFailure(const backup::Job& job) {
    if (!job.next_try || job.next_try == told_) return;
    told_ = job.next_try;
    console_.err << "etcd-warden: " << job.error << "; next attempt at "
                 << FormatTime(*job.next_try) << "\n"
                 << std::flush;
  }

  Status TooLate() const {
    return Status(Code::kDeadlineExceeded,
                  "job " + id_ +
                      " did not end within --command-timeout; an etcd-warden that uses " +
                      directory_.string() + " continues the job");
  }

  Console& console_;
  BackupTools& tools_;
  LogWithoutJobs log_;
  const BackupTarget& target_;
  const Files::Path directory_;
  const SteadyTime end_;
  std::string id_;
  std::optional<WallTime> told_;  // the `next_try` that was printed last
};

Result<backup::Job> RunRequestedJob(Console& console, const BackupTakeFlags& flags,
                                    BackupTools& tools, const BackupTarget& target) {
  WARDEN_ASSIGN_OR_RETURN(const Milliseconds timeout, ParseDuration(flags.timeout));
  WARDEN_ASSIGN_OR_RETURN(backup::JobRequest request, MakeRequest(flags));
  return Taker(console, tools, target, std::chrono::steady_clock::now() + timeout)
      .RunJob(std::move(request));
}

int RunBackupTake(Console& console, const BackupTakeFlags& flags) {
  BackupTools tools(console);
  const auto target = LoadTarget(flags.target);
  if (!target.ok()) return Fail(console, kUsage, target.error());
  const Result<backup::Job> job = RunRequestedJob(console, flags, tools, *target);
  if (!job.ok()) {
    const bool usage = job.error().code() == Code::kInvalidArgument;
    return Fail(console, usage ? kUsage : kFailed, job.error());
  }
  Print(console, flags.format.format(), {"JOB", "STATE", "BACKUPS"},
        {{job->id, std::string(JobStateName(job->state)), Join(job->backup_ids, " ")}},
        Json::array({ToJson(*job)}));
  for (const std::string& note : job->notes) {
    console.err << "etcd-warden: " << Visible(note) << "\n";
  }
  if (job->state == backup::JobState::kSucceeded) return kSuccess;
  return Fail(console, kFailed, Status(Code::kUnknown, job->error));
}

}  // namespace

Run DeclareBackupTake(CLI::App& app) {
  auto flags = std::make_shared<BackupTakeFlags>();
  flags->target.Declare(app);
  app.add_option("--class", flags->backup_class,
                 "Class of the backup, by which retention chooses its rule")
      ->capture_default_str();
  app.add_option("--hold", flags->hold, "How long retention must keep the backup, such as 30d");
  app.add_flag("--all-members", flags->all_members, "Take one backup from every member");
  app.add_option("--command-timeout", flags->timeout, "Time limit for the backup")
      ->capture_default_str();
  flags->format.Declare(app);
  app.footer(
      "If a daemon uses the backup directory, the daemon takes the backup and this command waits "
      "for\n"
      "it. Otherwise this command takes the backup. In both cases the backup is verified and "
      "stored\n"
      "in the catalogue, and the retention of the configuration applies. The daemon makes the\n"
      "copies; without a daemon, run `backup copy`.");
  return [flags](Console& console) { return RunBackupTake(console, *flags); };
}

}  // namespace warden::cli
