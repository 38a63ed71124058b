// Frees space in the databases of a cluster after a backup, for an alert or by schedule.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>

#include "exporter/backup/space_work.h"
#include "exporter/base/env.h"
#include "exporter/config/space_config.h"
#include "exporter/etcd/cluster.h"
#include "exporter/etcd/lock.h"
#include "exporter/etcd/upkeep.h"

namespace warden::upkeep {

// The clock, the files and the log outlive the work.
struct RescueContext {
  Env env;
  std::shared_ptr<etcd::Cluster> cluster;
  std::unique_ptr<etcd::Upkeep> upkeep;
  std::unique_ptr<etcd::WorkLock> lock;  // as MakeMemberLock
  // A revision that the cluster with this id had reached by that time; nullopt: unknown.
  std::function<std::optional<std::int64_t>(SteadyTime time, std::uint64_t cluster_id)> revision_at;
  // Keeps drills away for as long as the result lives; null: a drill is running.
  std::function<std::shared_ptr<void>()> keep_drills_away;
  Seconds patience{600};     // for a drill, an upgrade or a member to be done
  Milliseconds poll{5'000};  // between two looks at them
  Milliseconds pause{500};   // between two looks at a member that was defragmented
};

struct RescueOptions {
  std::string cluster;  // its configured name
  config::SpaceConfig space;
  std::optional<std::uint64_t> quota_bytes;  // of members that do not tell theirs
};

// For an alert, the work deletes old versions of keys and defragments, if this frees enough space.
// It leaves the cluster alone if not. By schedule it only defragments. In the end, it ends the
// alarm NOSPACE if every file is below its quota.
std::unique_ptr<backup::SpaceWork> MakeRescue(RescueOptions options, RescueContext context);

}  // namespace warden::upkeep
