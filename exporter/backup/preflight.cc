#include "exporter/backup/preflight.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>

#include "exporter/backup/lineage.h"
#include "exporter/backup/restore_record.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/base/mutex.h"
#include "exporter/base/text.h"
#include "exporter/etcd/membership.h"

namespace warden::backup {
namespace {

constexpr Seconds kAbandonedCheckTime{5};

// A restore changes the member IDs, but keeps the names and usually the addresses.
bool RespondsOnHostsOf(const etcd::ClusterView& view, std::uint64_t cluster_id,
                       const etcd::MemberList& restored) {
  for (const etcd::EndpointView& endpoint : view.endpoints) {
    const auto identity = etcd::IdentityOf(endpoint);
    if (!identity || identity->cluster_id != cluster_id) continue;
    std::string name;
    if (endpoint.member_list && endpoint.member_list->ok())
      name = etcd::MemberName(endpoint.member_list->value.value(), identity->member_id);
    for (const etcd::Member& member : restored) {
      if (etcd::Advertises(member, endpoint) || (!name.empty() && member.name == name)) return true;
    }
  }
  return false;
}

// A search costs etcd a snapshot, so refused backups and their retries share one per hour.
Result<RestoreChain> FetchRestoreChainCached(etcd::Cluster& cluster, std::uint64_t cluster_id,
                                             const Manifest& newest, const Env& env) {
  struct Search {
    RestoreChain chain;
    SteadyTime expires;
  };
  static Mutex mutex;
  static std::map<std::pair<std::string, std::uint64_t>, Search> searches;
  const std::pair key(newest.id, cluster_id);
  const SteadyTime now = env.clock.Steady();
  {
    const MutexLock lock(mutex);
    std::erase_if(searches, [&](const auto& each) { return each.second.expires <= now; });
    if (searches.contains(key)) return searches.at(key).chain;
  }
  WARDEN_ASSIGN_OR_RETURN(RestoreChain chain, FetchRestoreChain(cluster, cluster_id, env));
  const MutexLock lock(mutex);
  searches[key] = {chain, now + std::chrono::hours(1)};
  return chain;
}

}  // namespace

Status CheckNotAbandoned(etcd::Cluster& cluster, std::uint64_t found_id, const Manifest& newest,
                         const Files::Path& directory, const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(const Lineage lineage, Lineage::Load(env.files, directory));
  // The latest record comes first, and `backup adopt` adds one.
  const auto record_of = [&](std::uint64_t cluster_id) {
    return std::ranges::find(lineage.restores(), cluster_id, &RestoredCluster::cluster_id);
  };
  const bool is_superseded = lineage.AreRelated(newest.cluster_id, found_id) &&
                             record_of(newest.cluster_id) < record_of(found_id);
  if (!is_superseded || newest.members.empty()) return {};

  const auto observation = cluster.Observe(env.After(kAbandonedCheckTime));
  if (RespondsOnHostsOf(observation->Wait(), found_id, newest.members)) return {};
  const std::string id = FormatId(found_id);
  return {
      Code::kFailedPrecondition,
      fmt::format("the endpoints belong to cluster {}, which a restore replaced with cluster {}",
                  id, FormatId(newest.cluster_id)),
      {"stop the old members and start the restored ones. To return to the old data, run ",
       {"backup adopt", {"--cluster-id", id}}}};
}

void ExpectClusterOf(const Manifest& newest, const Files::Path& directory,
                     snapshot::Context& context) {
  context.cluster_id = newest.cluster_id;
  context.newest_revision = newest.revision;
  context.may_follow = [env = context.env, &cluster = context.cluster, directory,
                        newest](const etcd::MemberStatus& other) -> Status {
    WARDEN_ASSIGN_OR_RETURN(Lineage lineage, Lineage::Load(env.files, directory));
    if (!lineage.AreRelated(newest.cluster_id, other.cluster_id)) {
      // This may be a dry run, so the chain is stored only together with the backup.
      WARDEN_ASSIGN_OR_RETURN(RestoreChain chain,
                              FetchRestoreChainCached(cluster, other.cluster_id, newest, env));
      lineage = ExtendLineage(lineage, std::move(chain));
    }
    WARDEN_RETURN_IF_ERROR(
        lineage.CheckFollows(newest.cluster_id, other.cluster_id, other.revision));
    return CheckNotAbandoned(cluster, other.cluster_id, newest, directory, env);
  };
}

Result<std::vector<snapshot::Source>> PreviewSources(etcd::Cluster& cluster,
                                                     const Files::Path& directory, const Env& env) {
  snapshot::Context context{.env = env, .cluster = cluster};
  WARDEN_ASSIGN_OR_RETURN(const auto summary, IfPresent(ReadSummary(env.files, directory)));
  if (summary && (*summary)->newest_good) {
    ExpectClusterOf(*(*summary)->newest_good, directory, context);
  }
  return snapshot::FindSources(context, {.at = SteadyTime::max(), .stop = env.stop});
}

Status RequestNotAccepted(const Files::Path& directory) {
  return {
      Code::kUnavailable,
      fmt::format("another process holds {} and did not accept the request", directory.string()),
      "check its log: its queue may be full, or the process may be stopped"};
}

}  // namespace warden::backup
