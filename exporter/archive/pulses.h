// Polls the cluster for what a watch does not report: its current revision, and lease TTLs. Both
// functions are tasks for base/background.h, and return the delay until their next run.
#pragma once

#include <stop_token>

#include "exporter/archive/standing.h"
#include "exporter/base/clock.h"
#include "exporter/etcd/watch.h"

namespace warden::archive {

// Makes one linearizable read per second, and posts the result to `shared_status` (see periods.h).
Nanoseconds AskForPulse(etcd::Watcher& watcher, const Clock& clock, StandingBoard& shared_status,
                        const std::stop_token& stop);
// Looks up the TTLs of the leases that are queued on `shared_status`.
Nanoseconds AskForLeases(etcd::Watcher& watcher, const Clock& clock, StandingBoard& shared_status,
                         const std::stop_token& stop);

}  // namespace warden::archive
