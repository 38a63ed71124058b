// One job from start to end: what it holds, takes, keeps and lets go.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <stop_token>
#include <string>

#include "exporter/backup/catalogue.h"
#include "exporter/backup/jobs.h"
#include "exporter/backup/reclaim_sources.h"
#include "exporter/backup/revision_marks.h"
#include "exporter/backup/space_work.h"
#include "exporter/base/env.h"
#include "exporter/config/backup_config.h"
#include "exporter/etcd/cluster.h"
#include "exporter/etcd/lock.h"
#include "exporter/metrics/instruments.h"
#include "exporter/snapshot/take.h"

namespace warden::backup {

// What jobs need; all outlive them.
struct WorkerContext {
  Env env;
  metrics::Instruments& instruments;
  Milliseconds retry_pause{10'000};  // the first; each further one is twice as long
  Milliseconds poll{1'000};          // between two looks at the schedules and the requests
};

// Where backups come from and what becomes of them; a reload may change it.
struct Settings {
  std::shared_ptr<etcd::Cluster> cluster;
  config::BackupConfig config;
  // Why nothing that the cluster holds is to be trusted now, or "". May be empty.
  std::function<std::string()> distrust;
  std::shared_ptr<etcd::WorkLock> lock;  // null: this warden is alone
  std::function<void()> on_kept;         // told of every new backup; may be empty
  // The highest revision that the cluster was seen at; may be empty.
  std::function<std::optional<RevisionMark>()> highest_revision;
  std::shared_ptr<SpaceWork> space;  // null: the cluster allows no work on its space
  std::optional<config::ScheduleConfig> space_schedule;  // when it is due
  std::optional<std::uint64_t> quota_bytes;  // of members that do not report their quota
  ReclaimSources reclaim = {};
  bool is_one_shot = false;  // the process exits when its job has ended
  bool discovers = false;    // the cluster's `discover` setting
};

// The configured limit for the snapshot of the job, in bytes a second. Only plain scheduled backups
// have a limit.
std::optional<std::uint64_t> BandwidthLimitOf(const Job& job, const Settings& settings);

// Tries of one job as long as no member can be reached: with the pauses some five minutes.
inline constexpr int kTriesMax = 6;

class Housekeeper;

// Used by one thread.
class Engine {
 public:
  // The catalogue and the context outlive it. `is_awaited` tells whether an urgent job waits for
  // the end of the running one. `list_jobs` returns the queue's jobs, and may be empty.
  Engine(std::string cluster_name, Catalogue& catalogue, const WorkerContext& context,
         std::function<bool()> is_awaited, std::function<std::vector<Job>()> list_jobs = {});

  // What is to be done whoever carries the job out: the pin, since the newest backup of before the
  // alert may be here or at another warden.
  void Prepare(Job& job, const Settings& settings, const std::vector<Job>& history);
  // Carries the job out and fills in how it ended; its state stays kRunning if `stop` was requested
  // before it could end. `settings` is asked anew at every try. Calls `waits` with the job
  // before the pause between two tries, and at each step after the backup.
  void CarryOut(Job& job, const std::function<Settings()>& settings,
                const std::function<void(const Job&)>& waits, const std::stop_token& stop);
  // Does the work of housekeeper.h. Call it after each job, and again after the returned time.
  Nanoseconds Maintain(const Settings& settings, const std::vector<Job>& history,
                       const std::stop_token& stop);

 private:
  using Failure = std::optional<snapshot::TakeError>;
  struct Attempt;

  void End(Job& job, Failure failure);
  // Fills in why a try failed.
  void Describe(const snapshot::TakeError& failure, Job& job) const;
  // Tries again, with growing pauses, while no member can be reached: the alert that asked for the
  // backup often comes with the outage.
  Failure TryWithPatience(Job& job, const std::function<Settings()>& settings,
                          const std::function<void(const Job&)>& waits,
                          const std::stop_token& stop);
  // A long pause ends early if an urgent job waits and a member answers again.
  void PauseBeforeNextTry(Milliseconds pause, const std::function<Settings()>& settings,
                          const std::stop_token& stop) const;
  Failure TryOnce(Job& job, const Settings& settings, const std::stop_token& stop);
  std::set<std::string> ListArchiveRequests() const;
  void DiscoverMembers(const Attempt& attempt);
  // Lets the snapshot make pauses that spare etcd.
  void SlowDown(Attempt& attempt) const;
  Failure BackUpBestMember(Attempt& attempt);
  Failure BackUpEveryMember(Attempt& attempt);
  Failure Keep(Attempt& attempt, const std::string& id, const snapshot::Taken& taken);
  // Whether the newest backup holds all that the cluster has now.
  bool IsUnchanged(const Attempt& attempt, const Manifest& newest) const;
  // Holds the newest verified backup of before the alert.
  Failure PinBefore(Job& job);
  void ApplyRetention(Job& job, const config::BackupConfig& config);
  // Ends a scheduled job that would free no space. Returns whether it did.
  bool SkipIdle(Job& job, const Settings& settings, const std::stop_token& stop);
  // Goes on after the backup. The state stays kRunning if `stop` was requested before the end.
  void FreeSpace(Job& job, const Settings& settings, const std::function<void(const Job&)>& waits,
                 const std::stop_token& stop);
  // Applies the disk budget to the snapshots of the attempt.
  void LimitSpace(Attempt& attempt) const;
  Housekeeper MakeHousekeeper(const Settings& settings, const std::stop_token& stop,
                              bool expects_quarantine = false) const;
  // How far the wall clock was set since the last backup.
  Nanoseconds ClockStep() const;
  bool ClockWasSet();
  void Note(Job& job, std::string note, LogLevel level = LogLevel::kWarn) const;

  const std::string cluster_name_;
  Catalogue& catalogue_;
  const WorkerContext context_;
  const std::function<bool()> is_awaited_;
  const std::function<std::vector<Job>()> list_jobs_;
  std::string last_backup_id_;
  std::set<std::string> served_requests_;    // the archive's jobs that predate that backup
  Nanoseconds wall_over_steady_;             // to tell when the wall clock was set
  bool has_new_backup_ = false;              // and Maintain has not finished since
  bool needs_compression_ = false;           // also after a quarantined backup
  std::set<std::string> tried_to_compress_;  // since the last backup
  std::string last_failure_;                 // of Maintain, so that it is logged once
  std::weak_ptr<etcd::Cluster> discovered_;  // the connection that DiscoverMembers has completed
};

}  // namespace warden::backup
