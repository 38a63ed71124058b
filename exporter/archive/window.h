// How the archive window can be shortened when the disk is short of space. Pure.
#pragma once

#include <string>
#include <vector>

#include "exporter/archive/retention.h"
#include "exporter/backup/reclaim_sources.h"

namespace warden::archive {

// Each cut assumes that the earlier ones were made.
struct WindowCut {
  backup::ArchiveCut summary;
  KeepPlan plan;
};

// One cut for each base that the archive pins and for the newest base, oldest first. A last cut
// without a base drops all that the recorder does not need to continue.
std::vector<WindowCut> PlanCuts(const std::vector<backup::Manifest>& backups,
                                const ArchiveListing& archive, const Eras& eras);

}  // namespace warden::archive
