// Dry-runs recovery strategies on the hosts, and stores the results in MemberFacts::readiness.
#pragma once

#include <string>
#include <vector>

#include "exporter/recover/agent_pool.h"
#include "exporter/recover/decide.h"
#include "exporter/recover/proposal.h"

namespace warden::recover {

// Checks whether the inspected members could be started or replaced, and whether their databases
// accept the credentials. A failed check is recorded, and is not an error.
Status DryRunRepair(AgentPool& agents, const Decision& decision, const Options& options);

// The readiness check for a healthy cluster: dry-runs a start, a replacement and a rebuild on every
// working member. Returns those members.
Result<Indexes> DryRunAllStrategies(AgentPool& agents, const Decision& decision,
                                    const Options& options, const Env& env);

// Reports which strategies would succeed on each of these members, and what blocks the others.
void AddReadiness(const ClusterSurvey& survey, const Indexes& members, Proposal& proposal);

}  // namespace warden::recover
