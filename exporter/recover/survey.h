// Discovers the cluster's members and inspects their hosts. Changes no member.
#pragma once

#include <string>

#include "exporter/recover/agent_pool.h"

namespace warden::recover {

// Fills in `agents.survey()`, whose backup states must already be listed. Members are collected
// from the running cluster, the backups, the local etcd, --host, the data on each host, and the
// configured endpoints. If `only` is set, only that member's host is inspected.
Status SurveyCluster(AgentPool& agents, const Options& options, const Env& env,
                     const std::string& only = "");

// Replaces the member's `view` with a new one from its host.
Status RefreshLiveView(AgentPool& agents, std::size_t index);

// Returns the first host in the member's URLs that is safe to pass to ssh, or an empty string.
std::string HostOf(const Member& member);

}  // namespace warden::recover
