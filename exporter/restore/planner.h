// Plans a restore from a recovery point and from what the catalogue and this machine know.
#pragma once

#include <functional>

#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/result.h"
#include "exporter/machine/api_server.h"
#include "exporter/recovery_point/leaders.h"
#include "exporter/recovery_point/recovery_point.h"
#include "exporter/restore/run/down.h"
#include "exporter/restore/run/plan.h"
#include "exporter/restore/run/plan_maker.h"

namespace warden::restore {

struct PlanOptions {
  recovery_point::Request source;  // CreatePlan sets the fields in which commands differ
  // Without data directories, each run finds the directory of its own machine.
  PlanWishes cluster = {};
  // Nothing is fetched or assembled into the catalogue, so the plan can be read but not run.
  bool is_preview = false;
  // This cluster is asked for the locks and the keys of leaders, if the snapshot has any.
  std::optional<etcd::ClusterOptions> current = {};
  recovery_point::LeaderPolicy leaders = recovery_point::LeaderPolicy::kLeaveOut;
  // Gets the verified, unpacked snapshot, which can be a scratch file that ends with the call.
  std::function<Status(const Files::Path& snapshot)> on_verified = {};
  // The files that are restored with the snapshot. They are checked instead of this host's.
  std::optional<machine::ApiServerFiles> api_server = {};
};

// Opens and verifies the snapshot, and makes the plan. It changes no cluster, but may fetch or
// assemble a backup. Fails as recovery_point::Open and MakePlan. kDataLoss: the snapshot is damaged
// or its manifest is forged.
Result<Plan> CreatePlan(PlanOptions options, const Env& env);

// Adds remarks on the servers that listen at the old and the new peer URLs. They are not an error
// yet, because a plan may be made as a rehearsal while the cluster runs.
Status RemarkOnListeners(Plan& plan, const Env& env);

// Records the new cluster in the snapshot's backup directory, pins the snapshot, adds the outcomes
// to the remarks, and writes the plan. kAlreadyExists: the file exists; runs of that other plan may
// be under way.
Status PublishPlan(Files& files, Plan& plan, const Files::Path& path, WallTime now);

}  // namespace warden::restore
