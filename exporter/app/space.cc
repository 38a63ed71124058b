#include "exporter/app/space.h"

#include <utility>

#include "exporter/upkeep/claim.h"
#include "exporter/upkeep/rescue.h"

namespace warden::app {

std::shared_ptr<backup::SpaceWork> MakeSpaceWork(
    const config::ClusterConfig& config, std::shared_ptr<const collector::HighestRevision> seen,
    Common& common) {
  if (!config.space) return nullptr;
  const etcd::ClusterOptions options = etcd::OptionsOf(config);
  const Env& env = common.env;
  return upkeep::MakeRescue(
      {.cluster = config.name, .space = *config.space, .quota_bytes = config.quota_backend_bytes},
      {.env = env,
       // Not that of the scrapes, which must not learn of more members than configured.
       .cluster = etcd::MakeCluster(options, env.clock),
       .upkeep = etcd::MakeUpkeep(options, env.clock),
       .lock = upkeep::MakeMemberLock(options, env.clock),
       .revision_at = [seen = std::move(seen)](
                          SteadyTime time,
                          std::uint64_t cluster_id) { return seen->At(time, cluster_id); },
       .keep_drills_away = [&common] { return common.space_turn.TryTake(); }});
}

}  // namespace warden::app
