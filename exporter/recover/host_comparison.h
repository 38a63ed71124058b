// Applies machine/mismatches.h to the surveyed hosts. Does no I/O.
#pragma once

#include <string>
#include <vector>

#include "exporter/recover/cluster_survey.h"

namespace warden::recover {

// Marks the blocker in a LiveView that reports force-new-cluster.
inline constexpr ErrorReason kForcesNewCluster{"forces_new_cluster"};

// Sets each member's `mismatches`. Those of the `ignored` checks no longer block anything.
void CompareHosts(ClusterSurvey& survey, const std::vector<std::string>& ignored,
                  bool has_plan = false);

// Whether the member cannot work, now or after a restart, until the operator has fixed this.
bool IsBlocking(const machine::Mismatch& mismatch);

// What the operator should know about a member's host: the mismatches that are not blockers,
// force-new-cluster, and the last exit of an etcd that the plan starts.
std::vector<Status> ListHostFindings(const MemberFacts& member, bool is_started);

}  // namespace warden::recover
