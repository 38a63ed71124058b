// Decides whether a membership change or a leader transfer is allowed: the cluster must be at least
// as safe afterwards. Each function returns the blockers, the reasons to refuse. Pure.
#pragma once

#include <string>
#include <vector>

#include "exporter/upkeep/guard.h"
#include "exporter/upkeep/look.h"

namespace warden::upkeep {

inline constexpr std::string_view kToleranceCheck = "tolerance";

// An unhealthy member can always be removed while the others have a quorum.
std::vector<Obstacle> FindBlockersToRemove(const Look& state, const etcd::Member& member);
std::vector<Obstacle> FindBlockersToAdd(const Look& state, const std::string& name,
                                        const std::vector<std::string>& peer_urls);
std::vector<Obstacle> FindBlockersToPromote(const Look& state, const etcd::Member& member);
std::vector<Obstacle> FindBlockersToUpdate(const Look& state, const etcd::Member& member,
                                           const std::vector<std::string>& peer_urls);
std::vector<Obstacle> FindBlockersToLead(const Look& state, const etcd::Member& member);

// Whether etcd accepts a new member while a voting member is down, after `leaving` unhealthy ones
// were removed. Older versions never do. Newer ones need a quorum with the new member counted as
// down.
bool AddsWhileAVoterIsDown(const Look& state, int leaving = 0);

}  // namespace warden::upkeep
