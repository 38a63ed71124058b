#include "exporter/etcd/discovery.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <string_view>

#include "exporter/etcd/membership.h"

namespace warden::etcd {
namespace {

bool IsUnspecified(const config::Endpoint& endpoint) {
  constexpr std::array<std::string_view, 3> kUnspecified = {
      "ipv4:0.0.0.0:", "ipv6:[::]:", "ipv6:[::ffff:0.0.0.0]:"};
  return std::any_of(kUnspecified.begin(), kUnspecified.end(), [&](std::string_view address) {
    return endpoint.target.starts_with(address);
  });
}

MemberList WithReachableUrls(MemberList members) {
  // A single member is at the configured endpoint, and nothing depends on its peer URL being right.
  if (members.size() == 1) return members;
  for (Member& member : members) member.client_urls = ReachableClientUrls(member);
  return members;
}

bool NeedTls(const std::vector<config::Endpoint>& configured) {
  return !configured.empty() &&
         std::all_of(configured.begin(), configured.end(),
                     [](const config::Endpoint& endpoint) { return endpoint.tls; });
}

std::vector<config::Endpoint> UsableEndpoints(const Member& member, bool need_tls) {
  std::vector<config::Endpoint> usable;
  if (member.name.empty()) return usable;
  for (const std::string& url : member.client_urls) {
    const Result<config::Endpoint> endpoint = config::ParseEndpoint(url);
    if (!endpoint.ok() || IsUnspecified(*endpoint)) continue;
    if (endpoint->tls || !need_tls) usable.push_back(*endpoint);
  }
  return usable;
}

// Bitnami's chart makes every member also advertise the Service. An authentication error from there
// does not name its sender, and any other response only repeats that of a member.
std::vector<config::Endpoint> WithoutSharedAddresses(const MemberList& members, bool need_tls) {
  std::map<std::string, std::set<std::uint64_t>> advertisers;
  std::vector<std::vector<config::Endpoint>> by_member;
  for (const Member& member : members) {
    by_member.push_back(UsableEndpoints(member, need_tls));
    for (const config::Endpoint& each : by_member.back())
      advertisers[each.target].insert(member.id);
  }
  const auto is_shared = [&](const auto& each) { return advertisers[each.target].size() > 1; };
  std::vector<config::Endpoint> endpoints;
  for (std::vector<config::Endpoint>& usable : by_member) {
    // A shared address is still better than none.
    if (!std::ranges::all_of(usable, is_shared)) std::erase_if(usable, is_shared);
    endpoints.insert(endpoints.end(), usable.begin(), usable.end());
  }
  return endpoints;
}

}  // namespace

std::vector<std::string> ReachableClientUrls(const Member& member) {
  std::vector<std::string> urls = member.client_urls;
  if (member.peer_urls.empty()) return urls;
  const std::string host = "://" + HostIn(member.peer_urls.front()) + ":";
  for (std::string& url : urls) {
    for (const std::string_view any : {"://0.0.0.0:", "://[::]:"}) {
      const std::size_t at = url.find(any);
      if (at != std::string::npos) url.replace(at, any.size(), host);
    }
  }
  return urls;
}

std::vector<config::Endpoint> DiscoveredEndpoints(const MemberList& members,
                                                  const std::vector<config::Endpoint>& configured) {
  std::vector<config::Endpoint> candidates =
      WithoutSharedAddresses(WithReachableUrls(members), NeedTls(configured));
  std::ranges::sort(candidates, {}, &config::Endpoint::url);
  std::set<std::string> targets;
  for (const config::Endpoint& endpoint : configured) targets.insert(endpoint.target);
  std::vector<config::Endpoint> discovered;
  for (const config::Endpoint& endpoint : candidates) {
    if (discovered.size() == kDiscoveredMax) break;
    if (targets.insert(endpoint.target).second) discovered.push_back(endpoint);
  }
  return discovered;
}

}  // namespace warden::etcd
