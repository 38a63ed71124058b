// Finds a second cluster next to a single member. etcd ignores --initial-cluster once it has data,
// so hosts that were added only there elect their own leader and serve an empty keyspace. The
// original member stays healthy, and its member list does not show them.
#pragma once

#include <cstdint>

#include "exporter/base/env.h"
#include "exporter/machine/installed.h"

namespace warden::machine {

// Queries the other hosts in the --initial-cluster of `etcd`, the only member of `cluster_id`.
// Fails if one is in another cluster that lists this member's peer URL. A host that does
// not respond is no error, because the setting often lists members that were removed long ago.
Status CheckForSecondCluster(const InstalledEtcd& etcd, std::uint64_t cluster_id, const Env& env);

}  // namespace warden::machine
