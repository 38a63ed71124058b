// Judges every write and removal on a host's disk as it happens, and every refused backup.
// What is given up for space also goes to the PolicyCheck.
#pragma once

#include <set>
#include <string>

#include "tests/long/simulation/policy_check.h"

namespace warden::simulation {

class SpaceCheck {
 public:
  SpaceCheck(const HostContext& context, PolicyCheck& policy);

  void BeforeTask(Task task);
  void CheckWrite(const Files::Path& path, const Disk::File& file, Bytes added);
  void CheckRemoval(const Files::Path& path);
  void CheckCut();
  // Not called after a crash.
  void AfterTask();

 private:
  void CheckBackupDeletion(const std::string& id);
  void CheckSnapshotRemoval(const std::string& id, bool is_plain);
  // For everything that is given up only for space.
  void CheckDestructiveStep(config::WhenFull needed, const std::string& name);
  void CheckRefusal();

  const HostContext context_;
  PolicyCheck& policy_;
  Disk& disk_;
  const config::BackupConfig& config_;
  Task task_ = Task::kStart;
  std::set<std::uint64_t> written_;  // the files that the task has written to
  bool has_snapshot_begun_ = false;
};

}  // namespace warden::simulation
