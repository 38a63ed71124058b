// From the facts of a cluster to what needs attention. Pure. The status page shows the result, and
// `doctor` reports the same findings.
#pragma once

#include <vector>

#include "exporter/health/cluster.h"
#include "exporter/health/facts.h"

namespace warden::health {

// Everything but its backups.
Cluster AssessEtcd(const EtcdFacts& facts);
// Adds the last hour, as the daemon remembers it.
void AddTimeline(Cluster& cluster, diagnosis::Timeline timeline);
// Adds the cluster's backups and what there is to say of them.
void AddBackups(Cluster& cluster, const BackupFacts& facts);
// How old the latest backup may be.
Seconds BackupAgeLimit(const backup::Subject& catalog);
// Adds the checklist, and a finding for each failed check that has none yet.
void AddRecovery(Cluster& cluster, Recoverability recovery);

// The worst finding first, and the worst cluster; among equals by name, numbers by their value.
void Sort(std::vector<Cluster>& clusters);

}  // namespace warden::health
