// Asks a cluster once for its members, without the memory of a daemon.
#pragma once

#include <functional>
#include <vector>

#include "exporter/etcd/cluster.h"

namespace warden::etcd {

// Asks the given endpoints, and then the client URLs of every listed member that did not answer
// there. Both rounds together end at the deadline. Unlike ObserveAll, this function logs in at
// every listed member, also without TLS. `on_round` gets the endpoints of a round before it begins.
using OnRound = std::function<void(const std::vector<config::Endpoint>&)>;
ClusterView SurveyMembers(const ClusterOptions& options, const Clock& clock,
                          const Deadline& deadline, const OnRound& on_round);

// Returns the list on which most endpoints agree, or kUnavailable with the reason of each endpoint.
Result<MemberList> ListMembers(Cluster& cluster, const Deadline& deadline);
Result<MemberList> ListMembers(const ClusterView& view);

}  // namespace warden::etcd
