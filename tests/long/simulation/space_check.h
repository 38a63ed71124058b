// Judges every write and removal on a host's disk as it happens, and every refused backup.
#pragma once

#include <set>
#include <string>

#include "tests/long/simulation/host.h"
#include "tests/long/simulation/report.h"
#include "tests/long/simulation/rules.h"

namespace warden::simulation {

// What the checks of one host look at.
struct Scene {
  Host& host;
  Inventory& inventory;
  const Cluster& cluster;
  const Bucket& bucket;
  const Clock& clock;
  Report& report;

  bool IsLossOnRecord() const;
};

class SpaceCheck {
 public:
  explicit SpaceCheck(const Scene& scene);

  void BeforeTask(Task task);
  void CheckWrite(const Files::Path& path, const Disk::File& file, Bytes added);
  void CheckRemoval(const Files::Path& path);
  // `bases` are the backups that the shorter window can start from, so they need not go first.
  void CheckCut(const Ids& bases);
  // Not called after a crash.
  void AfterTask();
  bool has_cut_archive() const { return has_cut_archive_; }  // in the last task

 private:
  void CheckBackupDeletion(const std::string& id);
  void CheckSnapshotRemoval(const std::string& id, bool is_plain);
  // For everything that is given up only for space.
  void CheckSacrifice(config::WhenFull needed, const std::string& name, const Ids& bases = {});
  void CheckRefusal();

  // The free space above the floor and its margin; negative below it.
  Bytes Room() const;
  // The local backups that this setting certainly allows to remove.
  Ids FindRemovable(config::WhenFull setting) const;
  Bytes ScratchBytes() const;
  Nanoseconds ClockOffset() const;

  const Scene scene_;
  Disk& disk_;
  const config::BackupConfig& config_;
  Task task_ = Task::kStart;
  std::set<std::uint64_t> written_;  // the files that the task has written to
  bool has_snapshot_begun_ = false;
  bool has_cut_archive_ = false;
  bool has_thinned_ = false;
  Nanoseconds trusted_offset_{};  // of the wall clock, at the last backup or start
};

}  // namespace warden::simulation
