// The backups of one cluster: its queue, the thread that fills it from schedules and requests, and
// the one that carries the jobs out.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "exporter/backup/catalogue.h"
#include "exporter/backup/engine.h"
#include "exporter/backup/jobs.h"
#include "exporter/backup/queue.h"
#include "exporter/backup/schedule_store.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/base/background.h"
#include "exporter/base/mutex.h"

namespace warden::backup {

// Thread-safe.
class Worker {
 public:
  // Opens the catalogue and the jobs in `directory` and takes up what a crash left undone: a job
  // that was queued or running is queued, unless its backup made it into the catalogue. Nothing
  // runs yet.
  static Result<std::unique_ptr<Worker>> Open(std::string cluster_name, Files::Path directory,
                                              Settings settings, const WorkerContext& context);
  // Starts the threads; call it once. `stop` cancels the running job, which the next start takes
  // up.
  void Start(const std::stop_token& stop);
  // Holds from the next job, or the next try of the running one; a stream in flight goes on over
  // the connections it began with.
  void Use(Settings settings) WARDEN_EXCLUDES(mutex_);
  // For a cluster that is configured no more: cancels likewise and waits for the threads. Jobs are
  // refused from now on; those on disk stay there.
  void Retire();
  // Cancels likewise and waits for the threads.
  ~Worker() { Stop(); }
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  // As those of JobQueue.
  Result<std::string> Reserve(JobRequest request) { return queue_.Reserve(std::move(request)); }
  Status Confirm(const std::string& job_id);
  std::vector<Job> History() const { return queue_.History(); }
  std::optional<Job> Find(std::string_view job_id) const { return queue_.Find(job_id); }
  std::size_t QueueDepth() const { return queue_.Depth(); }
  bool InProgress() const { return queue_.InProgress(); }

  // When the first of the schedules fires next; nullopt without a schedule.
  std::optional<WallTime> NextRun() const WARDEN_EXCLUDES(mutex_);

  const std::string& cluster_name() const { return cluster_name_; }
  const Files::Path& directory() const { return catalogue_.directory(); }
  Result<Listing> List() const { return catalogue_.List(); }
  SummaryCache& summary() const { return *summary_; }

 private:
  void Stop();
  Worker(std::string cluster_name, Catalogue catalogue, JobStore jobs, JobStore requests,
         Settings settings, const WorkerContext& context);
  Nanoseconds RunNextJob(const std::stop_token& stop);
  void WakeForJob() WARDEN_EXCLUDES(mutex_);
  Nanoseconds RunIntake();
  void LogDamageOnce();
  void NoteMarked(const Status& marked);
  void CarryOut(Job& job, const std::stop_token& stop);
  // Jobs that the command line asks for.
  void CollectRequests();
  void QueueDueRuns();
  // False if the run is not queued and is to be looked at again.
  bool QueueRun(const config::ScheduleConfig& schedule, const DueRun& due);
  // Whether the job is this warden's; waits for another one that is at it. Else it says why not.
  bool Claim(Job& job, etcd::WorkLock& lock, etcd::Claim& claim, const std::stop_token& stop);
  void EndClaim(const Job& job, etcd::WorkLock& lock, etcd::Claim& claim,
                const std::stop_token& stop);
  // How far the cluster has come, to be written down.
  std::optional<RevisionMark> SeenRevision() const WARDEN_EXCLUDES(mutex_);
  // Logs a trouble that lasts now and then.
  void Complain(const std::string& what, const Status& status);
  Settings settings() const WARDEN_EXCLUDES(mutex_);
  ScheduleState StateOf(const std::string& schedule) const WARDEN_EXCLUDES(mutex_);

  const std::string cluster_name_;
  const WorkerContext context_;
  Catalogue catalogue_;
  const std::shared_ptr<SummaryCache> summary_;
  JobQueue queue_;
  const JobStore requests_;
  Engine engine_;                                 // of the thread that carries out
  bool has_logged_damage_ = false;                // likewise
  std::set<std::string> known_requests_;          // of the other: those that cannot be read, too
  std::map<std::string, SteadyTime> complaints_;  // of the other: when each was last logged
  RevisionMarker marker_;                         // of the other

  mutable Mutex mutex_;
  Settings settings_ WARDEN_GUARDED_BY(mutex_);
  ScheduleStates schedules_ WARDEN_GUARDED_BY(mutex_);
  std::stop_source maintenance_ WARDEN_GUARDED_BY(mutex_);  // interrupts Engine::Maintain
  Background thread_;
  Background intake_;
};

}  // namespace warden::backup
