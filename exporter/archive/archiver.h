// The continuous archive of one cluster: the background work that fills it and looks after it.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <vector>

#include "exporter/archive/copies.h"
#include "exporter/archive/follower.h"
#include "exporter/archive/keeper.h"
#include "exporter/archive/render.h"
#include "exporter/archive/standing.h"
#include "exporter/archive/store.h"
#include "exporter/base/background.h"
#include "exporter/base/env.h"
#include "exporter/config/config.h"
#include "exporter/etcd/cluster.h"
#include "exporter/etcd/watch.h"

namespace warden::archive {

// What the archive needs; all outlive it.
struct ArchiverContext {
  Env env;
  std::function<void(const Recorded&, const std::string&)> on_other_history = {};  // see Follower
  std::function<bool()> has_backup_job = [] { return false; };                     // see Keeper
};

// Thread-safe, but for Start.
class Archiver {
 public:
  // `config` has a section `backup.archive`. `ask_for_backup` puts a backup into the queue.
  Archiver(const config::ClusterConfig& config, std::shared_ptr<etcd::Cluster> cluster,
           std::function<Status()> ask_for_backup, const ArchiverContext& context);
  // As Stop.
  ~Archiver();
  Archiver(const Archiver&) = delete;
  Archiver& operator=(const Archiver&) = delete;

  // Call it once. One archiver at a time works in a catalogue.
  void Start(const std::stop_token& stop);
  // Waits for the end of all work. Harmless a second time.
  void Stop();
  // There is a new backup.
  void Wake();

  // How the archive and its copies stand.
  ArchiveSubject Subject() const;
  RecentChanges Recent() const { return activity_.Recent(); }
  const ArchiveStore& store() const { return store_; }
  backup::ArchiveWindow& window() { return keeper_; }

 private:
  FollowerContext MakeFollowerContext();
  DigestKeys ReadKeys() const;
  ClusterSettings ReadSettings(bool with_users, const std::stop_token& stop) const;

  const config::ClusterConfig config_;
  const std::shared_ptr<etcd::Cluster> cluster_;
  const ArchiverContext context_;
  const std::unique_ptr<etcd::Watcher> watcher_;
  const ArchiveStore store_;
  mutable std::atomic<bool> keys_are_readable_ = true;
  StandingBoard board_;
  Activity activity_;
  Follower follower_;
  Keeper keeper_;
  std::vector<std::unique_ptr<SegmentCopier>> copiers_;
  // Last: they use all of the above.
  Background following_;
  Background pulses_;
  Background leases_;
  Background keeping_;
  std::deque<Background> copying_;  // one for each copier
};

}  // namespace warden::archive
