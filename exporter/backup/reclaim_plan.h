// Decides what to give up when the backup disk is short of space. Pure.
//
// The policy, which docs/backup/disk-space.md repeats:
// 1. Value decides, not age. Quarantined snapshots go before good ones, apart from the newest,
//    which is evidence. So do near-duplicates. (PlanReclaim)
// 2. A minimum spread stays restorable: the newest backups, one that is at least a day old, and one
//    that is at least a week old. Only a verified copy can replace their files. (spread.h)
// 3. During cluster trouble, no good backup is deleted and the archive is not shortened.
// (trouble.h)
// 4. A safe step that is refused never falls through to a destructive one. (reclaimer.h)
// 5. Giving up history notifies someone, and stops if it frees nothing. (reclaimer.h, thinning.h)
//
// Pins apply too: kinds.h says which of them keep their file.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "exporter/backup/brief.h"
#include "exporter/backup/reclaim_sources.h"

namespace warden::backup {

struct ReclaimOptions {
  std::set<std::string> expired = {};  // no retention rule keeps them
  OffloadCandidates offload = {};      // empty if offloading is not allowed
  std::vector<ArchiveCut> cuts = {};   // empty if cutting is not allowed
  bool may_delete_quarantined = false;
  bool may_delete = false;  // good backups that retention would keep
  int keep_verified_min = 1;
  WallTime now{};
  std::set<std::string> kept_only_as_bases = {};  // they expire once the archive unpins them
};

struct ReclaimStep {
  enum class Kind { kExpire, kOffload, kDeleteQuarantined, kCutArchive, kDelete };
  Kind kind = Kind::kExpire;
  std::string id;  // of the backup, or ArchiveCut::base
  std::uint64_t bytes = 0;

  // Whether a good state can no longer be restored from this host afterwards.
  bool gives_up_history() const { return kind == Kind::kCutArchive || kind == Kind::kDelete; }
};

// The first steps that together free `bytes`. Returns none if all possible steps free less: when
// another process has filled the disk, old backups are worth more than a futile attempt. `backups`
// has the newest first.
std::vector<ReclaimStep> PlanReclaim(const std::vector<Brief>& backups,
                                     const ReclaimOptions& options, std::uint64_t bytes);

// Whether a pin forbids offloading the backup, or deleting it to free space.
bool HasBindingPin(const std::vector<Hold>& pins, WallTime now);

}  // namespace warden::backup
