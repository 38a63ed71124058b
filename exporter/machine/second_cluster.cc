#include "exporter/machine/second_cluster.h"

#include <fmt/core.h>

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/host.h"
#include "exporter/base/text.h"
#include "exporter/etcd/cluster.h"
#include "exporter/etcd/membership.h"
#include "exporter/machine/client_access.h"
#include "exporter/machine/listens.h"

namespace warden::machine {
namespace {

constexpr Seconds kSecondClusterTimeout{2};

// The setting has only peer URLs. The hosts' client ports are assumed to be as far from their peer
// ports as on this member, which also fits several members on one host.
std::vector<config::Endpoint> GuessListedEndpoints(const InstalledEtcd& etcd,
                                                   const config::Endpoint& own) {
  const auto own_client = ParseHostAndPort(own.url);
  const auto own_peer = ParseHostAndPort(etcd.peer_urls.front());
  if (!own_client.ok() || !own_peer.ok()) return {};

  std::vector<config::Endpoint> endpoints;
  for (const std::string_view entry : Split(etcd.initial_cluster, ',')) {
    const std::string url(entry.substr(entry.find('=') + 1));
    const auto peer = ParseHostAndPort(url);
    if (!peer.ok() || std::ranges::count(etcd.peer_urls, url) > 0) continue;
    const std::string address = etcd::AddressOf(url);  // keeps the brackets of an IPv6 address
    const auto endpoint = config::ParseEndpoint(
        fmt::format("{}://{}:{}", own.tls ? "https" : "http", address.substr(0, address.rfind(':')),
                    peer->port + own_client->port - own_peer->port));
    if (endpoint.ok()) endpoints.push_back(*endpoint);
  }
  return endpoints;
}

bool ServesSecondCluster(const etcd::EndpointView& host, const InstalledEtcd& etcd,
                         std::uint64_t cluster_id) {
  const std::optional<etcd::MemberStatus>& status = host.status.value;
  if (!status || status->cluster_id == cluster_id) return false;
  if (!host.member_list || !host.member_list->value) return false;
  // A former member's host may now belong to an unrelated cluster.
  return std::ranges::any_of(*host.member_list->value, [&](const etcd::Member& each) {
    return std::ranges::find_first_of(each.peer_urls, etcd.peer_urls) != each.peer_urls.end();
  });
}

}  // namespace

Status CheckForSecondCluster(const InstalledEtcd& etcd, std::uint64_t cluster_id, const Env& env) {
  const std::vector<ClientAccess> access = FindClientAccess(env.files, {etcd}, HostName());
  const auto own = std::ranges::find(access, etcd.source, &ClientAccess::source);
  if (own == access.end() || etcd.peer_urls.empty()) return {};

  // No password is sent, because an old address can belong to someone else by now.
  config::ClusterConfig listed;
  listed.tls = own->tls;
  listed.endpoints = GuessListedEndpoints(etcd, own->endpoint);
  if (listed.endpoints.empty()) return {};
  const auto cluster = etcd::MakeCluster(etcd::OptionsOf(listed), env.clock);
  const etcd::ClusterView view = cluster->Observe(env.After(kSecondClusterTimeout))->Wait();

  std::vector<std::string> urls;
  for (const etcd::EndpointView& host : view.endpoints) {
    if (ServesSecondCluster(host, etcd, cluster_id)) urls.push_back(host.endpoint.url);
  }
  if (urls.empty()) return {};
  return {Code::kFailedPrecondition,
          fmt::format("a second cluster is running at {}. These hosts are in the --initial-cluster "
                      "of {}, but they are not members, so their clients see different data",
                      Join(urls, ", "), etcd.source),
          {"to compare the two clusters and choose one, run ", {"recover", {"--dry-run"}}}};
}

}  // namespace warden::machine
