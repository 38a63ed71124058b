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
                        const machine::PreflightTools& tools);

}  // namespace warden::upkeep
