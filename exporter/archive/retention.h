// Which segments and chains are old, and which backups the archive needs. Pure.
//
// The age of the archive is the sum of its periods, not the difference of two dates. So a clock
// that jumps deletes nothing, and neither does a long outage of the cluster.
#pragma once

#include <string>
#include <vector>

#include "exporter/archive/eras.h"
#include "exporter/archive/store.h"
#include "exporter/backup/manifest.h"

namespace warden::archive {

using backup::kArchiveHold;
// Also true after the hold has lapsed.
bool HasArchiveHold(const backup::Manifest& backup);

// The backups from which the archive is restored are held: one in each quarter of the time, so that
// the archive never has to reach back much further than the time.
struct KeepPlan {
  std::vector<std::string> hold;     // backups that get a hold
  std::vector<std::string> release;  // backups that need theirs no more
  std::vector<SegmentFile> old_segments;
  std::vector<Chain> old_chains;  // with all their segments
};

KeepPlan PlanKeeping(const std::vector<backup::Manifest>& backups, const ArchiveListing& archive,
                     const Eras& eras, Seconds keep_within, WallTime now);

// Whether a chain that lacks a base of its own may ask for one now. Each chain pins its first base,
// so a crash loop or a series of gaps would otherwise fill the disk. `is_restorable`: it continues
// an earlier chain that has a base. A chain that must wait also gets one from the next schedule.
bool MayRequestBase(const std::vector<backup::Manifest>& backups, bool is_restorable,
                    Seconds keep_within, WallTime now);

}  // namespace warden::archive
