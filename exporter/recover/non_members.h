// Reports on hosts that a recovery found, but that are not members of the cluster it keeps. Such a
// host is never changed unless the operator specifies it with --host. Does no I/O.
#pragma once

#include <string>

#include "exporter/recover/decide.h"

namespace warden::recover {

// Says where the host is listed, and how to add it.
std::string DescribeNonMember(const ClusterSurvey& survey, const MemberFacts& member);

// Returns the non-members that have a quorum of their own.
Indexes FindSecondCluster(const ClusterSurvey& survey, const Decision& decision);

// Fails if there are any, because clients could keep writing to them. The remedy has the command
// that replaces them.
Status CheckNoSecondCluster(const ClusterSurvey& survey, const Decision& decision,
                            const DecisionOptions& options);

}  // namespace warden::recover
