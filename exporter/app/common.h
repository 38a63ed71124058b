// What every configuration of this process shares: it lives from start to exit, over all reloads.
#pragma once

#include <atomic>
#include <cstddef>
#include <deque>
#include <memory>
#include <stop_token>
#include <utility>
#include <vector>

#include "exporter/app/instruments.h"
#include "exporter/app/local_etcds.h"
#include "exporter/base/clock.h"
#include "exporter/base/env.h"
#include "exporter/base/files.h"
#include "exporter/base/log.h"
#include "exporter/base/mutex.h"
#include "exporter/base/permits.h"
#include "exporter/base/resolver.h"
#include "exporter/base/task_pool.h"
#include "exporter/page/model.h"

namespace warden::app {

// The outcomes of the last alerts, for people; the log and the counters have all alerts.
// Thread-safe.
class RecentAlerts {
 public:
  static constexpr std::size_t kKept = 50;

  void Add(page::ReceivedAlert alert) WARDEN_EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    alerts_.push_front(std::move(alert));
    if (alerts_.size() > kKept) alerts_.pop_back();
  }
  std::vector<page::ReceivedAlert> NewestFirst() const WARDEN_EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    return {alerts_.begin(), alerts_.end()};
  }

 private:
  mutable Mutex mutex_;
  std::deque<page::ReceivedAlert> alerts_ WARDEN_GUARDED_BY(mutex_);
};

// Keeps drills away while space is freed: drills and databases share the disks of small machines.
// Several clusters can free space at the same time. Thread-safe; outlives its permits.
class SpaceTurn {
 public:
  explicit SpaceTurn(Permits& drills) : drills_(drills) {}

  // Never waits; null: a drill is running.
  std::shared_ptr<void> TryTake() WARDEN_EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    std::shared_ptr<void> turn = current_.lock();
    if (turn) return turn;
    turn = drills_.TryTake(1);
    current_ = turn;
    return turn;
  }

 private:
  Permits& drills_;
  Mutex mutex_;
  std::weak_ptr<void> current_ WARDEN_GUARDED_BY(mutex_);
};

// Thread-safe.
struct Common {
  const Env env;
  DaemonInstruments instruments;
  // Requested once, at shutdown: cancels scrapes and snapshots in flight.
  std::stop_source stop;
  // Decisions about alerts are taken one notification at a time, whichever configuration it began
  // under.
  Mutex decision_mutex;
  RecentAlerts recent_alerts;
  std::atomic<bool> has_failed_reload = false;
  Permits scrapes;  // and everything else that asks etcd for a request
  Permits drills;   // a drill may use what memory and disk it needs
  SpaceTurn space_turn{drills};
  SystemResolver resolver{env.clock};
  LocalEtcds local_etcds{env.files, env.clock};
  // Reads the metrics pages of all members. It is the last field, because its tasks use the others.
  TaskPool readers{16};
};

}  // namespace warden::app
