// In-memory statistics on the changes that the archive has received since the daemon started:
// counts per resource and per minute, and deletion incidents. Values are not kept.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/archive/bases.h"
#include "exporter/archive/history.h"
#include "exporter/base/mutex.h"
#include "exporter/deletions/incident_tracker.h"
#include "exporter/etcd/watch.h"

namespace warden::archive {

inline constexpr std::chrono::hours kActivitySpan{24};

struct ChangeCounts {
  std::uint64_t puts = 0;
  std::uint64_t deletions = 0;
  std::uint64_t bytes = 0;
};
using CountsByResource = std::map<std::string, ChangeCounts>;  // by kubernetes::PublicNameOf

struct RecentChanges {
  struct Minute {
    WallTime begin{};
    std::uint32_t puts = 0;
    std::uint32_t deletions = 0;
  };
  WallTime since{};
  std::deque<Minute> minutes = {};  // only those with changes, the oldest first
  std::vector<deletions::DeletionIncident> incidents = {};  // the oldest first
};

// Thread-safe.
class Activity {
 public:
  Activity(std::vector<std::string> named_prefixes, WallTime now);

  // Counts the message's events. Skips revisions up to `known`, which a restarted watch sends
  // again.
  void Add(const etcd::WatchMessage& message, std::int64_t known, WallTime now)
      WARDEN_EXCLUDES(mutex_);

  // Loads the keys that existed before the daemon started, from a base and the changes after it.
  // Fails if the base cannot be read.
  Status TakeInventory(const Base& base, const History& history, const std::stop_token& stop)
      WARDEN_EXCLUDES(mutex_);

  const std::vector<std::string>& named_prefixes() const { return named_prefixes_; }
  CountsByResource Totals() const WARDEN_EXCLUDES(mutex_);
  RecentChanges Recent() const WARDEN_EXCLUDES(mutex_);
  std::vector<deletions::DeletionIncident> Incidents() const WARDEN_EXCLUDES(mutex_);

 private:
  ChangeCounts& CountsOf(std::string_view key) WARDEN_REQUIRES(mutex_);

  const std::vector<std::string> named_prefixes_;
  const kubernetes::EncryptionKeys no_keys_;  // the daemon never decrypts
  mutable Mutex mutex_;
  CountsByResource totals_ WARDEN_GUARDED_BY(mutex_);
  RecentChanges recent_ WARDEN_GUARDED_BY(mutex_);
  mutable deletions::IncidentTracker tracker_ WARDEN_GUARDED_BY(mutex_);
};

}  // namespace warden::archive
