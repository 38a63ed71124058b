// Finds out which member of a cluster runs on this host.
#pragma once

#include <vector>

#include "exporter/base/env.h"
#include "exporter/machine/installed.h"
#include "exporter/upkeep/look.h"

namespace warden::upkeep {

// Whether a peer URL of the member resolves to an address of this host. Can block on DNS.
bool HasLocalAddress(const etcd::Member& member, const Env& env);

// Prefers the settings of the installed etcds, and falls back to the addresses. Fails with
// kInvalidArgument unless exactly one member matches.
Result<etcd::Member> FindMemberOfThisHost(const Look& state,
                                          const std::vector<machine::InstalledEtcd>& installed,
                                          const Env& env);

}  // namespace warden::upkeep
