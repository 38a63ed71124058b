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

  // Called before the engine shortens the archive, with the bases of all possible cuts.
  using CutObserver = std::function<void(const std::set<std::string>&)>;
  CutObserver on_cut;

  // Only kStart may run while the daemon is down, and kBackUp needs a queued job.
  void Run(Task task);
  // Ends the daemon without letting it write anything.
  void Kill();
  void Enqueue(const backup::Trigger& trigger, const backup::Order& order);

  bool is_running() const { return daemon_ != nullptr; }
  bool has_queued_job() const { return !queue_.empty(); }
  const backup::Job& last_job() const { return history_.back(); }
  archive::Recorded archived() const;
  const config::BackupConfig& config() const { return *config_.backup; }
  const Files::Path& directory() const { return config().directory; }
  Disk& disk() { return disk_; }

  // Logs why each copy is kept, according to the cache.
  void TraceCopies();
  // Point-in-time recovery from the local files. Returns the snapshot.
  Result<std::string> RestoreRevision(std::int64_t revision);

 private:
  struct Daemon;
  void Start();
  void StartArchive();
  void Follow();
  void RunNextJob();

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
  std::unique_ptr<Daemon> daemon_;
};

}  // namespace warden::simulation
