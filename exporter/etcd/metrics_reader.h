// Finds and fetches the /metrics page of a member.
#pragma once

#include <string>
#include <vector>

#include "exporter/etcd/cluster.h"
#include "exporter/etcd/member_metrics.h"
#include "exporter/http_client/client.h"

namespace warden::etcd {

// The servers that may have the page of the member behind `endpoint`, in the order of the attempts.
// Without settings, these are the endpoint and, for etcd's usual port, the usual port for metrics.
std::vector<config::Endpoint> FindMetricsServers(const ClusterOptions& options,
                                                 const config::Endpoint& endpoint);

// The next server is asked only if a server answers with something else than the page.
MetricsPage FetchMetrics(http_client::Client& client, const ClusterOptions& options,
                         const config::Endpoint& endpoint, const Clock& clock,
                         const Deadline& deadline);

// Adds the quota to the members whose status does not have it, which is the case before etcd
// 3.6.6. Blocks for a second at most; the quota of a member without a page stays unknown.
void AddQuotas(Cluster& cluster, const Clock& clock, const std::stop_token& stop,
               ClusterView& view);

}  // namespace warden::etcd
