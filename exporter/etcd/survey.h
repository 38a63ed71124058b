// Queries all members of a cluster once, for commands that lack the daemon's cached member list.
#pragma once

#include <functional>
#include <vector>

#include "exporter/etcd/cluster.h"

namespace warden::etcd {

// Queries the given endpoints, and then the client URLs of every listed member that did not
// respond. Both rounds share the deadline. Unlike ObserveAll, this also authenticates to listed
// members without TLS, provided that one of the given endpoints has none either. `on_round`
// receives the endpoints of each round before it starts.
using OnRound = std::function<void(const std::vector<config::Endpoint>&)>;
ClusterView SurveyMembers(const ClusterOptions& options, const Clock& clock,
                          const Deadline& deadline, const OnRound& on_round);

// Returns the list on which most endpoints agree, or kUnavailable with the reason of each endpoint.
Result<MemberList> ListMembers(Cluster& cluster, const Deadline& deadline);
Result<MemberList> ListMembers(const ClusterView& view);

}  // namespace warden::etcd
