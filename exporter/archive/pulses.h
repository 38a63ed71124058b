// Asks the cluster for what a watch does not tell: its newest revision, once a second, and how long
// new leases live.
#pragma once

#include <stop_token>

#include "exporter/archive/standing.h"
#include "exporter/base/clock.h"
#include "exporter/etcd/watch.h"

namespace warden::archive {

// Puts the answers on the board until `stop` is requested.
void AskForPulsesAndLeases(etcd::Watcher& watcher, const Clock& clock, StandingBoard& board,
                           const std::stop_token& stop);

}  // namespace warden::archive
