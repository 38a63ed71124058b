// Holds a host to the disk policy, without using the product's code for it:
// 1. A protected set is never given up. (Also data_check.h, which restores it.)
// 2. History is given up only when a backup is due, and there is no room for it and for the
// archive.
// 3. The least that makes it fit goes, in a fixed order, and someone is notified. What exists
//    nowhere else goes last, and a bad snapshot costs no second round.
// 4. Our own work never causes a deletion or a deadlock.
// 5. If the protected set leaves no room, the backup fails and says how much space is needed.
// 6. Backups never stay stopped while unprotected data could make room.
//
// The Check functions are called just before the change.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "tests/long/simulation/host_context.h"

namespace warden::simulation {

class PolicyCheck {
 public:
  explicit PolicyCheck(const HostContext& context);

  void BeforeTask(Task task);
  void AfterTask(bool has_crashed);

  void CheckThinning(const std::string& id);  // retention would keep it
  void CheckCut();
  void CheckOffload(const std::string& id);
  // For every backup whose file is removed to make room.
  void NoteRemoval(const std::string& id);
  void CheckRefusal();

  // The simulation itself has destroyed a backup, or has changed how old they seem.
  void ForgetThinned() { thinned_.clear(); }
  bool has_given_up_history() const { return has_given_up_history_; }  // in this task
  // Whether this task was right to stop halfway.
  bool WasInterrupted() const;
  // What the host could still hope to free.
  Bytes SumRemainingSteps() const;

 private:
  // What could be done with each local backup that no pin or rule for the newest protects.
  struct Options {
    Ids expired;
    Ids quarantined;
    Ids offloadable;  // certainly, once the archive does not need it
    Ids copied;       // it has a copy, but the offload may be refused
    Ids pending;      // it may still await its upload
    Ids local_only;
  };
  struct ThinnedBackup {
    StoredBackup backup;
    Nanoseconds age{};
  };

  Options ListOptions() const;
  std::string DescribeBackups(const Options& options) const;
  void CheckMoment(const std::string& name);
  void CheckGoodHistoryMayGo(const std::string& name);
  void CheckSpread();
  void CheckCompressed(const std::string& rule);
  void CheckUploads();
  Bytes SumRemovable(const Options& options) const;
  Bytes SumThinnable(const Options& options) const;
  Ids FindDueAtDestination() const;  // may include too many
  bool IsBase(const std::string& id) const;
  bool IsOverdue() const;
  bool MayHaveLostData() const;
  bool IsKnownToBeCorrupt() const;
  // The space that is left for backups if the next snapshot is taken.
  Bytes SpaceForBackups() const;
  // A clock that has just jumped ahead is no reason to consider anything old.
  WallTime TrustedNow() const;

  const HostContext context_;
  Disk& disk_;
  const config::BackupConfig& config_;
  Task task_ = Task::kStart;
  WallTime task_started_{};
  int bucket_failures_ = 0;  // before this task
  bool may_truncate_upload_ = false;
  Nanoseconds trusted_offset_{};  // of the wall clock, at the last backup or start
  bool has_given_up_history_ = false;
  bool has_removed_ = false;  // a backup's file, in this task
  std::map<std::string, ThinnedBackup> thinned_;
  std::optional<Bytes> space_at_bad_snapshot_;  // SpaceForBackups, if the last one was bad
  // The free space when history was given up for nothing, until there is more or a day has passed.
  std::optional<Bytes> ineffective_at_;
  WallTime ineffective_since_{};
  // When a removal last freed nothing.
  std::optional<WallTime> stalled_since_;
};

}  // namespace warden::simulation
