// The backups of the etcd-warden that runs next to the members of a workload. An agent in its pod
// or container does the work, so the secrets of the destinations stay there.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "exporter/base/temporary_directory.h"
#include "exporter/recover/backup_store.h"
#include "exporter/recover/daemon_request.h"
#include "exporter/recover/request.h"
#include "exporter/remote/connection.h"
#include "exporter/workload/workload.h"

namespace warden::recover {

// For one thread.
class DaemonStore final : public BackupStore {
 public:
  // Finds the daemon whose endpoints lead to the workload. If a daemon cannot be asked, the result
  // lists its backups as unknown. nullptr: there is no daemon. `env` outlives the result.
  static std::unique_ptr<DaemonStore> Find(const workload::Workload& workload,
                                           const std::string& version, Milliseconds timeout,
                                           const Env& env);
  DaemonStore(workload::Daemon daemon, Milliseconds timeout, Env env)
      : daemon_(std::move(daemon)), timeout_(timeout), env_(std::move(env)) {}

  // Why the daemon cannot be asked.
  Status failure() const;
  const Credentials& credentials() const { return credentials_; }
  // The command that runs etcd-warden there, for the cluster of the workload.
  std::vector<std::string> CommandFor(const std::vector<std::string>& words) const;

  void List(Situation& situation) override;
  void Sample(const mvcc::SamplePoints& points, StoredState& state) override;
  std::optional<std::int64_t> FindDifference(
      const StoredState& state, const std::vector<mvcc::RecordDigest>& records) override;
  Result<restore::Plan> CreatePlan(restore::PlanOptions wanted) override;
  Status Adopt(const restore::Plan& plan);
  // Returns the id of the backup.
  Result<std::string> TakeBackup() const;

 private:
  // Returns whether the daemon watches the workload.
  Result<bool> Connect(const workload::Workload& workload, const std::string& version);
  Result<ParsedJson> Ask(const DaemonRequest& request, const ReadableFile* file = nullptr);
  Files::Path SnapshotFile() const { return scratch_->path() / "snapshot.db"; }

  workload::Daemon daemon_;
  const Milliseconds timeout_;
  const Env env_;
  std::unique_ptr<TemporaryDirectory> scratch_;
  std::unique_ptr<remote::Connection> connection_;
  std::string cluster_;
  Credentials credentials_;
};

}  // namespace warden::recover
