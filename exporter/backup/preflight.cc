#include "exporter/backup/preflight.h"

#include <fmt/core.h>

#include "exporter/backup/lineage.h"
#include "exporter/backup/summary_cache.h"

namespace warden::backup {

void ExpectClusterOf(const Manifest& newest, const Files::Path& directory,
                     snapshot::Context& context) {
  context.cluster_id = newest.cluster_id;
  context.newest_revision = newest.revision;
  context.may_follow = [&files = context.env.files, path = directory,
                        id = newest.cluster_id](const etcd::MemberStatus& other) -> Status {
    WARDEN_ASSIGN_OR_RETURN(const Lineage lineage, Lineage::Load(files, path));
    return lineage.CheckFollows(id, other.cluster_id, other.revision);
  };
}

Result<std::vector<snapshot::Source>> PreviewSources(etcd::Cluster& cluster,
                                                     const Files::Path& directory, const Env& env) {
  snapshot::Context context{.env = env, .cluster = cluster};
  WARDEN_ASSIGN_OR_RETURN(const auto listing, IfPresent(ListAbridged(env.files, directory)));
  const Manifest* newest = listing ? listing->NewestGood() : nullptr;
  if (newest != nullptr) ExpectClusterOf(*newest, directory, context);
  return snapshot::FindSources(context, {.at = SteadyTime::max(), .stop = env.stop});
}

Status RequestNotAccepted(const Files::Path& directory) {
  return {
      Code::kUnavailable,
      fmt::format("another process holds {} and did not accept the request", directory.string()),
      "check its log: its queue may be full, or the process may be stopped"};
}

}  // namespace warden::backup
