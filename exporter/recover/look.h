// Looks at the etcd of this machine and at the running cluster. Changes nothing.
#pragma once

#include <vector>

#include "exporter/etcd/cluster.h"
#include "exporter/machine/preflight.h"
#include "exporter/recover/facts.h"

namespace warden::recover {

// Finds the etcd that is the member. A member without a name and a peer URL is found by its client
// URL, or is the only etcd. kNotFound says what the machine has instead.
Result<machine::InstalledEtcd> FindOwnEtcd(const Member& member,
                                           const std::vector<machine::InstalledEtcd>& installed);

// Asks the endpoints and the members that they list. A member that works has each revision that was
// committed before the call.
LiveView AskCluster(const etcd::ClusterOptions& options, const Clock& clock,
                    const std::stop_token& stop);
HashVerdict CompareHashes(const etcd::ClusterOptions& options, const Clock& clock,
                          const std::stop_token& stop);

// Verifies the files unless the member works. `own` has the endpoint of this etcd.
MachineFacts LookAtMachine(const machine::InstalledEtcd& etcd, const etcd::ClusterOptions& own,
                           const machine::PreflightTools& tools);

// Adds which peers listen, and what keeps this etcd from starting in a cluster with these members.
void AddPreflight(const machine::InstalledEtcd& etcd, const Members& members,
                  const machine::PreflightTools& tools, LiveView& view);

}  // namespace warden::recover
