// Whether the etcds of this machine could be repaired: the preflight of the repairs, made while all
// is well. Also finds members whose address has changed.
#pragma once

#include <vector>

#include "exporter/base/finding.h"
#include "exporter/machine/preflight.h"
#include "exporter/upkeep/look.h"

namespace warden::upkeep {

// The cluster in which a new etcd takes the place of the member with this id.
machine::StartConditions StartConditionsFor(const Look& look, std::uint64_t id);

// Says what was read about each etcd, and warns about everything that would stop a repair of a
// member. `look` has no members if the cluster does not answer. Changes nothing.
Findings CheckReadiness(const Look& look, const std::vector<machine::InstalledEtcd>& installed,
                        const Env& env);

// Tries the peer URLs of the members and `more`, and notes in the look which refuse connections.
void FindClosedUrls(Look& look, const std::vector<std::string>& more, Resolver& resolver,
                    const Clock& clock, const std::stop_token& stop);

}  // namespace warden::upkeep
