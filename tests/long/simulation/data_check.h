// Remembers which states of the cluster are protected, from the events and not from the daemon's
// records, and checks that they still restore. Also checks that nothing accumulates.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "tests/long/simulation/space_check.h"

namespace warden::simulation {

class DataCheck {
 public:
  explicit DataCheck(const Scene& scene) : scene_(scene) {}

  void NotePin(const std::string& id, WallTime until) { pins_[id] = until; }
  void NoteUnpin(const std::string& id) { pins_.erase(id); }
  void NoteWipe() { before_wipe_ = {newest_state_, scene_.cluster.state()}; }
  void NoteLossEnded() { before_wipe_ = {}; }
  void NoteRestore();
  StateNumber newest_state() const { return newest_state_; }
  void NoteMassDeletion(StateNumber backed_up, StateNumber state_before);
  // The simulation has destroyed the only copy of an offloaded backup.
  void NoteDestroyed(const std::string& id) { destroyed_.insert(id); }
  // After a wipe, a restore, a clock step or a cut, the recovery window starts again.
  void ForgetArchivedRevisions();

  void CheckBackups();  // after each task, even one that crashed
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
  };
  void RequireState(const StoredBackups& backups, const StateRange& range,
                    std::string_view rule) const;

  const Scene scene_;
  Ids seen_;
  Ids destroyed_;
  std::map<std::string, WallTime> pins_;
  StateNumber newest_state_ = 0;  // that was backed up
  StateRange before_wipe_;
  std::deque<StateRange> before_restores_;
  std::vector<StateRange> before_deletions_;
  std::int64_t base_revision_ = 0;  // of the newest backup; 0: none since the window started
  std::deque<ArchivedRevision> archived_;
};

}  // namespace warden::simulation
