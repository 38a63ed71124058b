// One host with its disk and the real parts of the daemon. The daemon's threads become tasks that
// the caller runs in turn, so that a seed always gives the same sequence.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "exporter/archive/moment.h"
#include "exporter/archive/standing.h"
#include "exporter/backup/jobs.h"
#include "exporter/base/env.h"
#include "exporter/config/config.h"
#include "exporter/metrics/instruments.h"
#include "tests/long/simulation/bucket.h"
#include "tests/long/simulation/cluster.h"
#include "tests/long/simulation/disk.h"

namespace warden::simulation {

enum class Task { kStart, kFollow, kKeepArchive, kBackUp, kMaintain, kCopy };

class Host {
 public:
  // The references outlive the host.
  Host(const config::BackupConfig& config, Bytes capacity, Cluster& cluster, Bucket& bucket,
       const Clock& clock, Logger& log);
  ~Host();

  std::function<void()> on_cut;  // called before the engine shortens the archive

  // Only kStart may run while the daemon is down, and kBackUp needs a queued job.
  void Run(Task task);
  // Ends the daemon without letting it write anything.
  void Kill();
  // Changes the public key for the copies, which takes a restart.
  void SetRecipient(const std::string& recipient);
  void Enqueue(const backup::Trigger& trigger, const backup::Order& order);

  bool is_running() const { return daemon_ != nullptr; }
  bool has_queued_job() const { return !queue_.empty(); }
  const backup::Job& last_job() const { return history_.back(); }
  bool has_last_job_succeeded() const {
    return !history_.empty() && last_job().state == backup::JobState::kSucceeded;
  }
  int starts() const { return starts_; }
  archive::Recorded archived() const;
  // The backups that a shorter archive window could start from, when the engine last asked.
  const std::set<std::string>& cut_bases() const { return cut_bases_; }
  const config::BackupConfig& config() const { return *config_.backup; }
  const Files::Path& directory() const { return config().directory; }
  Disk& disk() { return disk_; }

  // Logs why each copy is kept, according to the cache.
  void TraceCopies();
  // Point-in-time recovery from the local files. Returns the snapshot.
  Result<std::string> RestoreRevision(std::int64_t revision);
  // The same, but adds it to the backups as `recover` does. Returns its ID, or "" if a backup
  // already has that revision.
  Result<std::string> AssembleRevision(std::int64_t revision);

 private:
  struct Daemon;
  void Start();
  void StartArchive();
  void Follow();
  void RunNextJob();
  Result<archive::FoundMoment> FindRevision(const archive::ArchiveReader& reader,
                                            std::int64_t revision);

  config::ClusterConfig config_;
  Disk disk_;
  Cluster& cluster_;
  Bucket& bucket_;
  const Env env_;
  metrics::Instruments instruments_;
  // The daemon stores these as files. Here they would be larger than the tiny backups.
  std::deque<backup::Job> queue_;
  std::vector<backup::Job> history_;
  std::uint32_t jobs_ = 0;
  int starts_ = 0;
  std::set<std::string> cut_bases_;
  std::unique_ptr<Daemon> daemon_;
};

}  // namespace warden::simulation
