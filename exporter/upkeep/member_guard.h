// Decides whether the members or the leader of a cluster may be changed: the cluster must be at
// least as safe afterwards. Pure. Each function returns the reasons against the change.
#pragma once

#include <string>
#include <vector>

#include "exporter/upkeep/guard.h"
#include "exporter/upkeep/look.h"

namespace warden::upkeep {

inline constexpr std::string_view kToleranceCheck = "tolerance";

// A member that does not work can always go while the others have a quorum.
std::vector<Obstacle> FindObstaclesToRemove(const Look& look, const etcd::Member& member);
std::vector<Obstacle> FindObstaclesToAdd(const Look& look, const std::string& name,
                                         const std::vector<std::string>& peer_urls);
std::vector<Obstacle> FindObstaclesToPromote(const Look& look, const etcd::Member& member);
std::vector<Obstacle> FindObstaclesToUpdate(const Look& look, const etcd::Member& member,
                                            const std::vector<std::string>& peer_urls);
std::vector<Obstacle> FindObstaclesToLead(const Look& look, const etcd::Member& member);

// Whether etcd adds a member while a voter is down, after `leaving` voters that do not work were
// removed. Older versions never do. Newer versions need a quorum that counts the new member as
// down.
bool AddsWhileAVoterIsDown(const Look& look, int leaving = 0);

}  // namespace warden::upkeep
