// Asks the cluster what a watch does not tell: its newest revision, and how long leases live. Both
// functions make one round of a Background, and return its rest.
#pragma once

#include <stop_token>

#include "exporter/archive/standing.h"
#include "exporter/base/clock.h"
#include "exporter/etcd/watch.h"

namespace warden::archive {

// Makes a linearizable read, and gives the answer to the board. The reads are a second apart.
Nanoseconds AskForPulse(etcd::Watcher& watcher, const Clock& clock, StandingBoard& board,
                        const std::stop_token& stop);
// Answers the leases that the board has.
Nanoseconds AskForLeases(etcd::Watcher& watcher, const Clock& clock, StandingBoard& board,
                         const std::stop_token& stop);

}  // namespace warden::archive
