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
// cut unpins all bases, and keeps only what the recorder needs to continue.
std::vector<WindowCut> PlanCuts(const std::vector<backup::Brief>& backups,
                                const ArchiveListing& archive, const Eras& eras);

}  // namespace warden::archive
