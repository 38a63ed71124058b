// The interface through which a recovery reads backups. DirectBackupStore (direct_store.h) reads
// them from this host, and DaemonStore (daemon_store.h) through the daemon's pod or container.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "exporter/recover/cluster_survey.h"
#include "exporter/restore/planner.h"

namespace warden::recover {

class BackupStore {
 public:
  virtual ~BackupStore() = default;

  // Fills in the survey's `states`, `unusable_stores` and `lineage`. A store that cannot be read is
  // added to `unusable_stores` with its error.
  virtual void List(ClusterSurvey& survey) = 0;
  // Adds samples at `points` to the state's history. Unreadable samples are skipped, so comparisons
  // that need them return "unknown".
  virtual void Sample(const mvcc::SamplePoints& points, BackupState& state) = 0;
  // Downloads the backup of an off-site state, so that Sample can read it. Returns false if that
  // adds nothing, for example because the backup directory has backups of this cluster.
  virtual bool Download(const BackupState& /*state*/) { return false; }
  // Returns a revision at which the state's record differs from `records`, or nullopt if none was
  // found. A state at a destination is compared only if Download succeeds.
  virtual std::optional<std::int64_t> FindDifference(
      const BackupState& state, const std::vector<mvcc::RecordDigest>& records) = 0;
  // Like restore::CreatePlan. Except in a dry run, the plan's snapshot is on this host afterwards.
  // `daemon` is a BackupState::daemon, or empty to use any daemon that has the source.
  virtual Result<restore::Plan> CreatePlan(restore::PlanOptions wanted,
                                           const std::string& daemon) = 0;
};

}  // namespace warden::recover
