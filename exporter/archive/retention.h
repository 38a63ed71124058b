// The archive's retention policy: which segments and chains have expired, and which base backups
// must stay pinned. Does no I/O; keeper.h applies the plan.
//
// Age is measured in recorded time, the sum of the periods, rather than by date. A clock jump or a
// long outage therefore expires nothing that this host recorded. Fetched chains expire by date.
//
// For example, with `keep_within: 24h` and bases that are 32, 26 and 20 hours old, restoring the
// state of 24 hours ago needs the 26-hour base. That base and all later segments stay. Earlier
// segments expire, and the 32-hour base is unpinned.
#pragma once

#include <string>
#include <vector>

#include "exporter/archive/eras.h"
#include "exporter/archive/store.h"
#include "exporter/backup/brief.h"

namespace warden::archive {

// Whether the archive has pinned the backup, even if the pin has expired.
bool HasArchiveHold(const backup::Brief& backup);

// The changes that retention makes.
struct KeepPlan {
  std::vector<std::string> hold;     // IDs of backups to pin, or whose pin to renew
  std::vector<std::string> release;  // IDs of backups to unpin
  std::vector<SegmentFile> old_segments;
  std::vector<Chain> old_chains;  // with all their segments
};

// Pins about one base per quarter of `keep_within`, so that the archive never has to reach back
// much further than `keep_within`.
KeepPlan PlanKeeping(const std::vector<backup::Brief>& backups, const ArchiveListing& archive,
                     const Eras& eras, Seconds keep_within, WallTime now);

// Rate-limits requests for a new base. Each chain pins its first base, so a crash loop or a series
// of gaps would otherwise fill the disk. The limit is lower if the chain `is_restorable` from an
// earlier chain's base. A chain that is refused gets a base from the next scheduled backup.
bool MayRequestBase(const std::vector<backup::Brief>& backups, bool is_restorable,
                    Seconds keep_within, WallTime now);

}  // namespace warden::archive
