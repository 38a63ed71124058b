// Finds and scrapes a member's /metrics endpoint.
#pragma once

#include <string>
#include <vector>

#include "exporter/etcd/cluster.h"
#include "exporter/etcd/member_metrics.h"
#include "exporter/http_client/client.h"

namespace warden::etcd {

// Returns the servers that may have the metrics of the member at `endpoint`, in the order to try
// them. By default, these are the endpoint and, if it uses port 2379, the usual metrics ports.
std::vector<config::Endpoint> FindMetricsServers(const ClusterOptions& options,
                                                 const config::Endpoint& endpoint);

// Tries each server in turn. Stops at a success, a timeout, or a client port that is down.
MetricsPage FetchMetrics(http_client::Client& client, const ClusterOptions& options,
                         const config::Endpoint& endpoint, const Clock& clock,
                         const Deadline& deadline);

// Adds the quota to the members whose status does not have it, which is the case before etcd 3.6.6.
// Blocks for a second at most; a member whose metrics cannot be read keeps an unknown quota.
void AddQuotas(Cluster& cluster, const Clock& clock, const std::stop_token& stop,
               ClusterView& view);

}  // namespace warden::etcd
