// Remembers which states of the cluster are protected, from the events and not from the daemon's
// records, and checks that they still restore. Also checks that nothing accumulates.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "tests/long/simulation/host_context.h"

namespace warden::simulation {

class DataCheck {
 public:
  explicit DataCheck(const HostContext& context) : context_(context) {}

  void NotePin(const std::string& id, WallTime until) { pins_[id] = until; }
  void NoteUnpin(const std::string& id) { pins_.erase(id); }
  // The file itself must stay, because a restore reads it while etcd is stopped.
  void NoteRestoreSource(const std::string& id, WallTime until) { sources_[id] = until; }
  void NoteWipe();
  void NoteLossEnded() { before_wipe_ = {}; }
  void NoteRestore();
  // Call it just before the keys are deleted.
  void NoteMassDeletion();
  // The simulation has destroyed the only copy of an offloaded backup.
  void NoteDestroyed(const std::string& id) { destroyed_.insert(id); }
  // After a wipe, a restore or a clock step, the recovery window starts again.
  void ForgetArchivedRevisions();
  // Call it before a cut. The revisions after the newest backup must survive it, and so must the
  // one before a mass deletion.
  void NoteCut();
  bool IsArchived(std::int64_t revision) const;

  void CheckBackups(Task task);  // after each task, even one that crashed
  void CheckNewBackup();
  void CheckCopyDeletion(const std::string& name);
  void CheckArchive(bool restores);  // after each step
  void CheckBounds();                // after a backup that nothing has disturbed

 private:
  // Some backup must have one of these states.
  struct StateRange {
    StateNumber first = 0;
    StateNumber last = 0;
    WallTime until = WallTime::max();
  };
  struct ArchivedRevision {
    std::int64_t revision = 0;
    SteadyTime at;
    bool precedes_deletion = false;
  };
  // A mass deletion that the host has had no chance to notice yet.
  struct UnnoticedDeletion {
    StateRange before;
    std::size_t keys_backed_up = 0;
    std::int64_t revision = 0;
    SteadyTime at;
    int daemon_starts = 0;
  };
  void NoteNewBackup(const StoredBackup& stored);
  void NoteCorruption();
  void NoticeDeletion(std::string_view how);
  void RequireState(const StoredBackups& backups, const StateRange& range,
                    std::string_view rule) const;

  const HostContext context_;
  Ids listed_;  // every backup that was ever listed
  Ids seen_;    // the good snapshots among them
  Ids destroyed_;
  std::map<std::string, WallTime> pins_;
  std::map<std::string, WallTime> sources_;
  StateNumber newest_state_ = 0;  // the newest state that was backed up
  std::size_t newest_keys_ = 0;
  std::optional<UnnoticedDeletion> unnoticed_;
  StateRange before_wipe_;
  std::deque<StateRange> before_restores_;
  std::vector<StateRange> before_deletions_;
  std::optional<WallTime> corruption_found_;
  bool was_cut_ = false;            // since the last check of the archive
  std::int64_t base_revision_ = 0;  // of the newest backup; 0: none since the window started
  std::deque<ArchivedRevision> archived_;
};

}  // namespace warden::simulation
