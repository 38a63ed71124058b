#include "exporter/etcd/survey.h"

#include <algorithm>
#include <set>
#include <utility>

#include "exporter/etcd/discovery.h"
#include "exporter/etcd/errors.h"
#include "exporter/etcd/maintenance_store.h"
#include "exporter/etcd/membership.h"

namespace warden::etcd {
namespace {

// The addresses that discovery dials in place of the member's unspecified ones, such as 0.0.0.0.
std::vector<config::Endpoint> FindSubstitutes(const Member& member, const MemberList& members,
                                              const ClusterOptions& options) {
  std::vector<config::Endpoint> endpoints = DiscoveredEndpoints(members, options.endpoints);
  std::erase_if(endpoints, [&](const config::Endpoint& each) {
    EndpointView view;
    view.endpoint = each;
    return !Advertises(member, view) ||
           std::ranges::count(member.client_urls, AddressOf(each.url), AddressOf) > 0;
  });
  return endpoints;
}

// The second round logs in at every endpoint. A member list must not make it send the password in
// plaintext if the user has chosen TLS.
bool WouldExposePassword(const config::Endpoint& endpoint, const ClusterOptions& options) {
  return options.auth && !endpoint.tls &&
         std::ranges::all_of(options.endpoints, &config::Endpoint::tls);
}

// Returns the untried client URLs of the members that have not responded.
std::vector<config::Endpoint> FindUntriedEndpoints(const MemberList& members,
                                                   const ClusterOptions& options,
                                                   const std::vector<EndpointView>& responses) {
  std::set<std::uint64_t> responded;
  std::set<std::string> tried;
  for (const EndpointView& response : responses) {
    tried.insert(response.endpoint.url);
    if (response.status.ok()) responded.insert(response.status.value->member_id);
  }
  std::vector<config::Endpoint> endpoints;
  // These come first, so that a member that is down is reported at its own address.
  for (const Member& member : members) {
    if (responded.contains(member.id)) continue;
    for (const config::Endpoint& each : FindSubstitutes(member, members, options)) {
      if (tried.insert(each.url).second) endpoints.push_back(each);
    }
  }
  for (const Member& member : members) {
    if (responded.contains(member.id)) continue;
    for (const std::string& url : member.client_urls) {
      const auto endpoint = config::ParseEndpoint(url);
      if (!endpoint.ok() || WouldExposePassword(*endpoint, options)) continue;
      if (tried.insert(url).second) endpoints.push_back(*endpoint);
    }
  }
  return endpoints;
}

Status ExplainMissingList(const ClusterView& view) {
  Reasons reasons;
  for (const EndpointView& endpoint : view.endpoints) {
    const std::string& url = endpoint.endpoint.url;
    if (endpoint.member_list && endpoint.member_list->error) {
      reasons.Add(url, *endpoint.member_list->error);
    } else if (endpoint.status.error) {
      reasons.Add(url, *endpoint.status.error);
    } else {
      reasons.Add(url, "the member is a learner, and learners do not send a member list");
    }
  }
  return reasons.ToStatus().WithContext("no endpoint sent a member list");
}

}  // namespace

ClusterView SurveyMembers(const ClusterOptions& options, const Clock& clock,
                          const Deadline& deadline, const OnRound& on_round) {
  // A hanging endpoint must leave time for the members that are known only from the member list.
  const SteadyTime now = clock.Steady();
  const Deadline first_half{.at = now + (deadline.at - now) / 2, .stop = deadline.stop};
  on_round(options.endpoints);
  const auto cluster = MakeCluster(options, clock);
  ClusterView view = cluster->Observe(first_half)->Wait();
  const Deadline soon{.at = std::min(deadline.at, clock.Steady() + (deadline.at - now) / 4),
                      .stop = deadline.stop};
  RetryRefusedWindowRead(*cluster, soon, view).IgnoreError("no absence is excused then");

  ClusterOptions rest = options;
  rest.endpoints =
      FindUntriedEndpoints(AgreedMembers(view).value_or(MemberList()), options, view.endpoints);
  if (rest.endpoints.empty()) return view;
  on_round(rest.endpoints);
  const auto others = MakeCluster(rest, clock);
  const auto second = others->Observe(deadline);
  for (const EndpointView& response : second->Wait().endpoints) {
    view.endpoints.emplace_back(response).discovered = true;
  }
  if (!view.maintenance) AttachWindow(second->Wait().maintenance, view);
  return view;
}

Result<MemberList> ListMembers(Cluster& cluster, const Deadline& deadline) {
  return ListMembers(cluster.Observe(deadline)->Wait());
}

Result<MemberList> ListMembers(const ClusterView& view) {
  std::optional<MemberList> members = AgreedMembers(view);
  if (!members) return ExplainMissingList(view);
  return *std::move(members);
}

}  // namespace warden::etcd
