// Runs the preflight checks of a repair for this host's etcds while they are still healthy. Also
// finds members whose address has changed.
#pragma once

#include <vector>

#include "exporter/base/finding.h"
#include "exporter/machine/preflight.h"
#include "exporter/upkeep/look.h"

namespace warden::upkeep {

// Describes the cluster that a new etcd would join in place of member `id`.
machine::StartConditions StartConditionsFor(const Look& state, std::uint64_t id);

// Reports each etcd's settings, and warns about anything that would block the repair of a member.
// `state` has no members if the cluster does not respond. Changes nothing.
Findings CheckReadiness(const Look& state, const std::vector<machine::InstalledEtcd>& installed,
                        const Env& env);

// Probes the members' peer URLs and `more`, and records in `state` which ones refuse connections.
void FindClosedUrls(Look& state, const std::vector<std::string>& more, Resolver& resolver,
                    const Clock& clock, const std::stop_token& stop);

}  // namespace warden::upkeep
