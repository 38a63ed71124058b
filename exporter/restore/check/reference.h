// Loads the plan or snapshot that a restored cluster should match, and compares the cluster with
// it.
#pragma once

#include <optional>
#include <string>

#include "exporter/base/progress.h"
#include "exporter/recovery_point/recovery_point.h"
#include "exporter/restore/check/gather.h"

namespace warden::restore {

// At least one of the plan and the snapshot is required.
struct ReferenceOptions {
  std::string plan_file = {};
  std::string snapshot_file = {};
  Files::Path identity_file = {};
  bool is_verified = false;  // the caller has compared the snapshot with the plan's digest
};

struct Reference {
  ExpectedCluster expected;
  std::optional<recovery_point::RecoveryPoint> source = {};  // with its keys
};

// Reads the plan and verifies the snapshot. kInvalidArgument: both are missing, or the plan was
// made from another snapshot.
Result<Reference> LoadReference(const ReferenceOptions& options, const Env& env);

// Runs CheckCluster with the hashes of the reference, which replace `context.wanted_hash`. Notes
// each new reason for waiting once.
Findings CompareWithReference(const Reference& reference, CheckContext context,
                              const Deadline& until, ProgressSink& progress);

}  // namespace warden::restore
