#include "exporter/backup/client.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "exporter/backup/preflight.h"
#include "exporter/backup/worker.h"
#include "exporter/base/text.h"

namespace warden::backup {
namespace {

constexpr int kPollsPerOpen = 10;

// Drops log lines about jobs, because the caller reports the returned job itself.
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

class JobClient {
 public:
  JobClient(const ClientOptions& options, const WorkerContext& context, ProgressSink& progress)
      : options_(options), context_(context), progress_(progress), log_(context.env.log) {}

  Result<Job> Run(JobRequest request) {
    const auto worker = StartWorker();
    if (worker.ok()) {
      WARDEN_ASSIGN_OR_RETURN(id_, (*worker)->Reserve(std::move(request)));
      WARDEN_RETURN_IF_ERROR((*worker)->Confirm(id_));
      return AwaitLocalJob(**worker);
    }
    if (worker.error().code() != Code::kFailedPrecondition) return worker.error();
    WARDEN_RETURN_IF_ERROR(SubmitRequest(std::move(request)));
    return AwaitRemoteJob();
  }

 private:
  // Fails with kFailedPrecondition if another process has locked the backup directory.
  Result<std::unique_ptr<Worker>> StartWorker() {
    Settings settings = options_.settings;
    settings.config.schedules.clear();
    settings.is_one_shot = true;
    auto worker = Worker::Open(options_.cluster_name, directory_, std::move(settings),
                               {{context_.env.files, context_.env.clock, log_},
                                context_.instruments,
                                context_.retry_pause,
                                context_.poll});
    if (worker.ok()) (*worker)->Start({});
    return worker;
  }

  Status SubmitRequest(JobRequest request) {
    const Job job{.id = NewId(context_.env.clock),
                  .trigger = std::move(request.trigger),
                  .order = std::move(request.order),
                  .created = context_.env.clock.Now()};
    id_ = job.id;
    WARDEN_ASSIGN_OR_RETURN(const JobStore requests,
                            JobStore::Attach(context_.env.files, directory_ / kRequestsName));
    Status saved = requests.Save(job);
    // A daemon that starts at this moment removes the temporary file as a leftover.
    return saved.code() == Code::kNotFound ? requests.Save(job) : saved;
  }

  Result<Job> AwaitLocalJob(const Worker& worker) {
    while (MayWait()) {
      const std::optional<Job> job = worker.Find(id_);
      if (job && job->ended()) return *job;
      if (job) ReportDelay(*job);
      Pause(options_.poll, options_.stop);
    }
    return TimeoutError();
  }

  // Polls the job's file. If the process that has locked the directory exits, this one takes over.
  Result<Job> AwaitRemoteJob() {
    const Files::Path job_file = directory_ / kJobsName / (id_ + ".json");
    const Files::Path request = directory_ / kRequestsName / (id_ + ".json");
    const SteadyTime submitted = context_.env.clock.Steady();
    for (int poll = 1; MayWait(); ++poll) {
      Result<Job> job = LoadRecord<Job>(context_.env.files, job_file);
      if (job.status().code() == Code::kDataLoss || (job.ok() && job->ended())) return job;
      if (job.ok()) ReportDelay(*job);
      const auto waited = context_.env.clock.Steady() - submitted;
      if (waited >= options_.restart_timeout && poll % kPollsPerOpen == 0) {
        if (const auto worker = StartWorker(); worker.ok()) return AwaitLocalJob(**worker);
        if (waited >= options_.accept_timeout && context_.env.files.Remove(request).ok()) {
          return RequestNotAccepted(directory_);
        }
      }
      Pause(options_.poll, options_.stop);
    }
    // A request that no process has accepted yet must not run later.
    context_.env.files.Remove(request).IgnoreError("at worst, one more backup is taken");
    return TimeoutError();
  }

  std::optional<Job> FindRunningJob() const {
    const JobStore jobs(context_.env.files, directory_ / kJobsName);
    auto ids = jobs.Ids().IgnoreError("the job would only explain the wait");
    if (!ids) return std::nullopt;
    std::ranges::reverse(*ids);  // it is among the newest
    for (const std::string& id : *ids) {
      const Result<Job> job = LoadRecord<Job>(context_.env.files, jobs.PathOf(id));
      if (job.ok() && job->state == JobState::kRunning) return *job;
    }
    return std::nullopt;
  }

  // In an outage, an alert's job is usually ahead in the queue, and only that job has the cause.
  void ReportDelay(const Job& job) {
    if (job.state != JobState::kQueued) {
      if (!std::exchange(ahead_id_, "").empty()) last_error_.clear();
      ReportFailedAttempt(job);
      return;
    }
    if (++queued_polls_ % kPollsPerOpen != 0) return;
    const std::optional<Job> ahead = FindRunningJob();
    if (!ahead || ahead->id == id_) return;
    if (ahead->id != ahead_id_) {
      ahead_id_ = ahead->id;
      last_error_ = "job " + ahead_id_ + " is ahead in the queue";
      progress_.Note(last_error_);
    }
    ReportFailedAttempt(*ahead);
  }

  void ReportFailedAttempt(const Job& job) {
    if (!job.next_try) return;
    const Clock& clock = context_.env.clock;
    if (!reported_) failing_since_ = clock.Steady();
    // Once `next_try` has passed, an attempt is running, and may well succeed.
    has_given_up_ = options_.retry_timeout && *job.next_try > clock.Now() &&
                    clock.Steady() - failing_since_ >= *options_.retry_timeout;
    if (job.next_try == reported_) return;
    reported_ = job.next_try;
    last_error_ = job.error;
    progress_.Note(job.error + "; next attempt at " + FormatTime(*job.next_try));
  }

  bool MayWait() const {
    return context_.env.clock.Steady() < end_ && !has_given_up_ && !options_.stop.stop_requested();
  }

  Status TimeoutError() const {
    if (options_.stop.stop_requested()) return {Code::kCancelled, "interrupted"};
    if (has_given_up_) {
      return {
          Code::kUnavailable,
          "job " + id_ + " keeps failing to connect to etcd",
          {"if etcd's certificates have changed, restart etcd-warden. Then run ", {"backup take"}}};
    }
    return {Code::kDeadlineExceeded,
            (last_error_.empty() ? "" : last_error_ + "; ") + "job " + id_ +
                " did not finish within --timeout; any etcd-warden that uses " +
                directory_.string() + " will resume the job"};
  }

  const ClientOptions& options_;
  const WorkerContext& context_;
  ProgressSink& progress_;
  LogWithoutJobs log_;
  const Files::Path directory_ = options_.settings.config.directory;
  const SteadyTime end_ = context_.env.clock.Steady() + options_.timeout;
  std::string id_;
  std::string ahead_id_;  // the running job, while ours is queued
  int queued_polls_ = 0;
  std::string last_error_;
  std::optional<WallTime> reported_;  // the last `next_try` that was reported
  SteadyTime failing_since_{};
  bool has_given_up_ = false;
};

}  // namespace

Result<Job> RunJob(JobRequest request, const ClientOptions& options, const WorkerContext& context,
                   ProgressSink& progress) {
  return JobClient(options, context, progress).Run(std::move(request));
}

}  // namespace warden::backup
