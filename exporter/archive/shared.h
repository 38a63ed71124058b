// Combines the archives that several hosts upload to one destination.
#pragma once

#include <string>
#include <vector>

#include "exporter/archive/destination.h"
#include "exporter/backup/brief.h"

namespace warden::archive {

// Joins the ranges that hosts recorded at the same time, so that a gap remains only where no host
// has the changes. Returns whether any ranges overlapped. Pure.
bool JoinConcurrentRanges(const ArchiveListing& listing, Coverage& coverage);

// Removes the gaps of one host's coverage that a range in `shared` spans. Pure.
void DropCoveredGaps(const Coverage& shared, Coverage& local);

// Returns the combined windows, or none unless several hosts have recorded at the same time.
std::vector<SharedWindow> FindSharedWindows(const ArchiveReader& archive,
                                            const std::vector<backup::Brief>& copies);
// Sorts the windows, and joins those that overlap. Pure.
std::vector<SharedWindow> JoinWindows(std::vector<SharedWindow> windows);

// With `scope: cluster`, lists the files of the chains whose host is gone (offsite/hosts.h).
Result<offsite::Names> ListAbandonedFiles(Files& files, const Files::Path& backup_dir,
                                          const CopiedArchive& state, const RemoteArchive& remote);

}  // namespace warden::archive
