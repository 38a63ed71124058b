// Read-only inspection of the local etcd installation and of the running cluster.
#pragma once

#include <vector>

#include "exporter/etcd/cluster.h"
#include "exporter/recover/member_data.h"

namespace warden::recover {

// Returns the member that etcd's settings describe, applying etcd's defaults.
Member MemberOf(const machine::InstalledEtcd& etcd);

bool IsLocalhost(std::string_view host);
// Whether a client on this host would reach this etcd at one of the URLs.
bool ServesAt(const machine::InstalledEtcd& etcd, const std::vector<std::string>& urls);

// Finds the member among the installed etcds, by peer URL and then by name. If it has neither, it
// matches by client URL, or matches the only installation. A kNotFound error lists what is
// installed instead.
Result<machine::InstalledEtcd> FindLocalEtcd(const Member& member,
                                             const std::vector<machine::InstalledEtcd>& installed);

// Queries the endpoints and the members that they list. The revision of a working member includes
// everything that was committed before the call.
LiveView QueryCluster(const etcd::ClusterOptions& options, const Clock& clock,
                      const std::stop_token& stop);
// Converts the members' responses to a LiveView, with their health from diagnosis/. Does no I/O.
LiveView DescribeCluster(const upkeep::Look& look);
HashComparison CompareHashes(etcd::Cluster& cluster, const Clock& clock,
                             const std::stop_token& stop);

// Whether a process holds the lock on the member's database.
Result<bool> IsRunning(Files& files, const machine::InstalledEtcd& etcd);

// Collects the host's facts, and verifies the data files unless the member is working. Read errors
// are reported in the result. `own` connects to the local etcd.
HostFacts InspectHost(const machine::InstalledEtcd& etcd, const etcd::ClusterOptions& own,
                      MemberDataReader& reader, const Env& env);

// etcd uses its configured peer URLs only on its first start, so they can be missing or stale.
// Replaces them with those of `listed` if they are missing, or if those point to this etcd.
void AdoptPeerUrls(const Member& listed, const Env& env, machine::InstalledEtcd& etcd);

machine::StartConditions ConditionsOf(const machine::InstalledEtcd& etcd, const Members& members);
// Adds to `view` which peers are listening, and what would keep this etcd from starting. This runs
// machine/preflight.h, whose host checks are shared with restores and replacements.
void AddPreflight(const machine::InstalledEtcd& etcd, const Members& members, const Env& env,
                  LiveView& view);

}  // namespace warden::recover
