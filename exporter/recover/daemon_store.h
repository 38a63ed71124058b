// The backups of all daemons that monitor a workload. Replicas and sidecars take turns, so each of
// them has only some of the backups.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "exporter/recover/backup_store.h"
#include "exporter/recover/daemon_client.h"

namespace warden::recover {

// Merges the listings into the survey. Each is paired with the name of its daemon's pod or
// container. Backup directories come before destinations, and a shared destination is added once.
void AddListings(std::vector<std::pair<std::string, StoreListing>> listings, ClusterSurvey& survey);

// Not thread-safe.
class DaemonStore final : public BackupStore {
 public:
  // Finds the daemons whose endpoints point to the workload, or returns nullptr if there are none.
  // The backups of an unreachable daemon are listed as unknown. `env` must outlive the result.
  static std::unique_ptr<DaemonStore> Find(const workload::Workload& workload,
                                           const std::string& version, Milliseconds timeout,
                                           const Env& env);
  explicit DaemonStore(Env env) : env_(std::move(env)) {}

  // Returns an error if no daemon could be reached.
  Status failure() const { return first().failure(); }
  const Credentials& credentials() const { return first().opened().credentials; }
  // Returns a command line that runs etcd-warden for this cluster. It prefers a daemon that has
  // detected data loss, and then the one with the newest backup.
  std::vector<std::string> CommandFor(const std::vector<std::string>& words) const {
    return first().CommandFor(words);
  }

  void List(ClusterSurvey& survey) override;
  void Sample(const mvcc::SamplePoints& points, BackupState& state) override;
  std::optional<std::int64_t> FindDifference(
      const BackupState& state, const std::vector<mvcc::RecordDigest>& records) override;
  Result<restore::Plan> CreatePlan(restore::PlanOptions wanted, const std::string& daemon) override;
  // Records the plan's new cluster ID with every daemon. Fails if any of them fails.
  Status Adopt(const restore::Plan& plan);
  // The same for the undo of the plan's restore.
  Status RecordUndo(const restore::Plan& plan);
  // As restore::PinSource, with the daemon that has the backup.
  Result<std::string> PinSource(const restore::Plan& plan);
  // Returns the backup's ID and location.
  Result<std::string> TakeBackup() const { return first().TakeBackup(); }

 private:
  const DaemonClient& first() const { return *clients_.front(); }
  DaemonClient& ClientAt(const std::string& place);
  Status SendToAll(DaemonStep step, const restore::Plan& plan, const Remedy& otherwise);

  const Env env_;
  std::vector<std::unique_ptr<DaemonClient>> clients_;  // never empty
};

}  // namespace warden::recover
