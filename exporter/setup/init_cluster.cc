#include "exporter/setup/init_cluster.h"

#include <algorithm>
#include <utility>

#include "exporter/etcd/cluster.h"
#include "exporter/etcd/membership.h"
#include "exporter/etcd/survey.h"
#include "exporter/setup/destination.h"

namespace warden::setup {
namespace {

constexpr Seconds kClusterQueryTimeout{10};

// Replaces the endpoints by those of all members, so that the daemon also works while this member
// is down. The endpoints stay if the advertised URLs do not work.
Status UseAllMembers(config::ClusterConfig& cluster, const Env& env) {
  const auto list = [&](const config::ClusterConfig& queried) {
    return etcd::ListMembers(*etcd::MakeCluster(etcd::OptionsOf(queried), env.clock),
                             env.After(kClusterQueryTimeout));
  };
  WARDEN_ASSIGN_OR_RETURN(const etcd::MemberList members, list(cluster));
  config::ClusterConfig all = cluster;
  all.endpoints.clear();
  for (const etcd::Member& member : members) {
    const auto endpoint =
        config::ParseEndpoint(member.client_urls.empty() ? "" : member.client_urls.front());
    const bool is_usable = endpoint.ok() && endpoint->url.find("//0.0.0.0:") == std::string::npos &&
                           endpoint->tls == cluster.endpoints.front().tls &&
                           std::ranges::count(all.endpoints, *endpoint) == 0;
    if (is_usable) all.endpoints.push_back(*endpoint);
  }
  if (all.endpoints.empty()) return {};
  std::ranges::sort(all.endpoints, {}, &config::Endpoint::url);
  if (const auto same = list(all); same.ok() && *same == members) cluster = all;
  return {};
}

}  // namespace

Status QueryInitCluster(config::ClusterConfig cluster, bool is_named, InitOptions& options,
                        const Env& env) {
  // On a new host, only the destination knows where the cluster is.
  if (options.saved && !is_named) {
    config::ClusterConfig saved = ClusterOf(*options.saved);
    saved.auth = cluster.auth;
    if (!saved.endpoints.empty() && UseAllMembers(saved, env).ok()) cluster = saved;
  }
  WARDEN_RETURN_IF_ERROR(UseAllMembers(cluster, env).WithContext("no cluster was found"));
  cluster.name =
      options.is_named || !options.saved ? options.cluster.name : options.saved->cluster_name;
  const auto connection = etcd::MakeCluster(etcd::OptionsOf(cluster), env.clock);
  options.cluster_id =
      etcd::MainClusterId(connection->Observe(env.After(kClusterQueryTimeout))->Wait());
  options.cluster = std::move(cluster);
  return {};
}

}  // namespace warden::setup
