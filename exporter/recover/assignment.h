// The second half of Decide(): assigns an action to each member, or adds a blocker if a problem
// with its host or the network prevents that action. Does no I/O.
#pragma once

#include <string>
#include <vector>

#include "exporter/recover/decide.h"

namespace warden::recover {

// The remedy for kNoEtcdOnHost. `kubeadm join` fails while the old member is still listed.
Remedy AdviseOnEmptyHost(const MemberFacts& member);

// Plans a repair that keeps the group's data. Sets `to_start`, `to_replace` and the strategy. If
// the members that can be started would not reach a quorum, none is started or replaced.
void PlanRepair(const ClusterSurvey& survey, const DecisionOptions& options,
                const QuorumGroup& group, Decision& decision);

// Sets `to_restore` for a rebuild or restore. An unreachable host is a blocker unless it was
// declared gone, because its etcd could keep serving the old data. Manual restores and handovers
// are exempt, since the operator stops those members.
void PlanRestoreOfAll(const ClusterSurvey& survey, const DecisionOptions& options,
                      Decision& decision);

}  // namespace warden::recover
