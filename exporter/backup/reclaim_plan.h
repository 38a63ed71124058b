// Decides what to give up when the backup disk is short of space. Pure.
//
// The policy, which docs/backup/disk-space.md repeats:
// 1. A protected set is never given up: pinned backups (kinds.h), the minimum spread (spread.h),
//    and the archive from the newest backup onward (archive/window.h). Trouble pins particular
//    backups, and pauses nothing.
// 2. History is given up only when a backup is due, and there is no room for it and for the archive
//    until the next one. (housekeeper.h)
// 3. The least that makes it fit is given up, in the order of ListSteps, and someone is notified.
// 4. Our own temporary files never cause a deletion. (reclaimer.h)
// 5. If the protected set leaves no room, the backup fails and says how much space is needed.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "exporter/backup/brief.h"
#include "exporter/backup/reclaim_sources.h"

namespace warden::backup {

struct ReclaimOptions {
  // No retention rule keeps them, at the latest once the archive has unpinned them.
  std::set<std::string> expired = {};
  OffloadCandidates offload = {};
  std::vector<ArchiveCut> cuts = {};
  std::optional<WallTime> loss_after = {};  // when the data that is now lost was last seen
  int keep_verified_min = 1;
  WallTime now{};
};

struct ReclaimStep {
  // In the order of increasing harm.
  enum class Kind { kExpire, kOffload, kDeleteQuarantined, kCutArchive, kDelete, kDeletePending };
  Kind kind = Kind::kExpire;
  std::string id;  // of the backup, or ArchiveCut::base
  std::uint64_t bytes = 0;
  std::vector<std::string> released = {};  // as in ArchiveCut

  bool is_lossless() const { return kind <= Kind::kOffload; }
};
using ReclaimSteps = std::vector<ReclaimStep>;

// Every step outside the protected set that does no more harm than `limit`, the least valuable
// first. `backups` has the newest first.
ReclaimSteps ListSteps(const std::vector<Brief>& backups, const ReclaimOptions& options,
                       ReclaimStep::Kind limit);

// The first steps that free `wanted` bytes, or as much of that as possible. Returns none if they
// cannot free the `needed` bytes: when another process has filled the disk, old backups are worth
// more than a futile attempt. Backups that await their upload go only for the `needed` bytes.
ReclaimSteps ChooseSteps(const ReclaimSteps& steps, std::uint64_t needed, std::uint64_t wanted);

std::uint64_t SumBytes(const ReclaimSteps& steps);

// Whether a pin forbids offloading the backup, or deleting it to free space.
bool HasBindingPin(const std::vector<Hold>& pins, WallTime now);

}  // namespace warden::backup
