// Plans a restore from a recovery point, the backup directory and this host's etcd installation.
#pragma once

#include <functional>

#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/result.h"
#include "exporter/recovery_point/leaders.h"
#include "exporter/recovery_point/recovery_point.h"
#include "exporter/restore/run/down.h"
#include "exporter/restore/run/plan.h"
#include "exporter/restore/run/plan_maker.h"

namespace warden::restore {

struct PlanOptions {
  recovery_point::Request source;  // CreatePlan sets the fields in which commands differ
  // Without data directories, each run discovers the directory on its own host.
  PlanWishes cluster = {};
  // Nothing is stored in the backup directory, so the plan can be read but not run.
  bool is_preview = false;
  // The cluster from which the current locks and leader keys are read, if the snapshot has any.
  std::optional<etcd::ClusterOptions> current = {};
  recovery_point::LeaderPolicy leaders = recovery_point::LeaderPolicy::kLeaveOut;
  // Gets the verified, unpacked snapshot, which can be a scratch file that ends with the call.
  std::function<Status(const Files::Path& snapshot)> on_verified = {};
};

// Opens and verifies the snapshot, and makes the plan. It changes no cluster, but may fetch or
// assemble a backup. Fails as recovery_point::Open and MakePlan. kDataLoss: the snapshot is damaged
// or its manifest is forged.
Result<Plan> CreatePlan(PlanOptions options, const Env& env);

// Adds findings about servers that listen at the old and new peer URLs. They are not errors yet,
// because a plan may be made as a dry run while the cluster is running.
Status RemarkOnListeners(Plan& plan, const Env& env);

// Records the new cluster in the snapshot's backup directory, pins the snapshot, adds the outcomes
// to the remarks, and writes the plan. kAlreadyExists: the file exists; runs of that other plan may
// be under way.
Status PublishPlan(Files& files, Plan& plan, const Files::Path& path, WallTime now);

}  // namespace warden::restore
