// Lists the options for shortening the recovery window when disk space is low. Does no I/O;
// backup/reclaim_plan.h chooses among them.
#pragma once

#include <string>
#include <vector>

#include "exporter/archive/retention.h"
#include "exporter/backup/brief.h"
#include "exporter/backup/reclaim_sources.h"

namespace warden::archive {

// A cut drops the oldest part of the archive. Each cut assumes that the earlier ones were made.
struct WindowCut {
  backup::ArchiveCut summary;
  KeepPlan plan;
};

// Returns the cuts, oldest first. With pinned bases at revisions 100, 200 and 300, one cut drops
// the segments up to 200 and unpins the first base, and the next does the same up to 300. A final
// cut unpins every base that the rest does not need.
//
// No cut drops the changes after the last backup of a history, which exist nowhere else, or those
// after one of the backups in `keep_from`.
std::vector<WindowCut> PlanCuts(const std::vector<backup::Brief>& backups,
                                const ArchiveListing& archive, const Eras& eras,
                                const std::vector<backup::Brief>& keep_from = {});

}  // namespace warden::archive
