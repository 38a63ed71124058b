// Holds a host to the five rules for making room, and to taking every backup that they allow:
// 1. Quarantined snapshots go before good ones, apart from one. So do near-duplicates.
// 2. The newest backups stay restorable, and so do a day-old and a week-old one.
// 3. Nothing good is thinned or cut during trouble, but compression continues.
// 4. A safe step that is refused never falls through to a destructive one.
// 5. Giving up history notifies someone, and stops after the first attempt that frees nothing.
//
// The Check functions are called just before the change.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/long/simulation/troubles.h"

namespace warden::simulation {

class PolicyCheck {
 public:
  PolicyCheck(const HostContext& context, const Troubles& troubles);

  void BeforeTask(Task task);
  void AfterTask(bool has_crashed);

  void CheckThinning(const std::string& id);  // retention would keep it
  void CheckCut();
  void CheckOffload(const std::string& id);
  // For every backup whose file is removed to make room.
  void NoteRemoval(const std::string& id);
  // `scratch_bytes` could be removed too.
  void CheckRefusal(Bytes scratch_bytes);

  // The simulation itself has destroyed a backup, or has changed how old they seem.
  void ForgetThinned() { thinned_.clear(); }
  bool has_given_up_history() const { return has_given_up_history_; }  // in this task
  // Whether this task was right to stop halfway.
  bool WasInterrupted() const;

 private:
  // What could be done with each local backup that no pin or rule for the newest protects.
  struct Options {
    Ids expired;
    Ids quarantined;
    Ids copied;     // it can certainly be offloaded, once the archive does not need it
    Ids uncertain;  // it belongs at the destination, but the offload may be refused
    Ids local_only;
  };
  struct ThinnedBackup {
    StoredBackup backup;
    Nanoseconds age{};
  };

  Options ListOptions() const;
  void CheckDestructiveStep(const std::string& name);
  void CheckNearDuplicatesAreGone(const std::string& name);
  void CheckSpread();
  void CheckCompressed();
  std::string FindReasonNotToThin(const Options& options) const;
  Bytes SumThinnable(const Options& options) const;
  Ids FindDueAtDestination() const;  // may include too many
  bool IsBase(const std::string& id) const;
  // A clock that has just jumped ahead is no reason to consider anything old.
  WallTime TrustedNow() const;

  const HostContext context_;
  const Troubles& troubles_;
  Disk& disk_;
  const config::BackupConfig& config_;
  Task task_ = Task::kStart;
  WallTime task_started_{};
  int bucket_failures_ = 0;       // before this task
  Nanoseconds trusted_offset_{};  // of the wall clock, at the last backup or start
  bool has_given_up_history_ = false;
  bool has_removed_ = false;  // a backup's file, in this task
  std::map<std::string, ThinnedBackup> thinned_;
  // The free space when history was given up for nothing, until there is more than that.
  std::optional<Bytes> ineffective_at_;
  // With so much free space, the host must have noticed that deleting works again.
  std::optional<Bytes> stalled_below_;
};

}  // namespace warden::simulation
