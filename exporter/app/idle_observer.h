// Observes a cluster with backups while nothing scrapes the daemon. Member discovery, the cluster's
// identity after a restore and the detection of data loss must work without Prometheus.
#pragma once

#include <stop_token>

#include "exporter/app/runtime.h"

namespace warden::app {

// Does nothing for a cluster without backups. Call it once.
void StartIdleObserver(ClusterRuntime& cluster, const Clock& clock, const std::stop_token& stop);

// Rereads the backup directory, whose newest backup decides which of two clusters is ours. Waits
// only briefly for a slow disk.
void RefreshBackups(const ClusterRuntime& cluster);

}  // namespace warden::app
