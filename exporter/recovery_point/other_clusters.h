// Warns when a destination also holds data from other clusters or from clones.
#pragma once

#include <cstdint>
#include <vector>

#include "exporter/archive/reader.h"
#include "exporter/archive/store.h"
#include "exporter/base/finding.h"
#include "exporter/offsite/description.h"

namespace warden::recovery_point {

// Returns a warning for each cluster that is not related to the chosen one by a restore, and for
// each related cluster that ran concurrently with it, or both before and after it. Does no I/O.
Findings ListOtherClusterRisks(std::uint64_t chosen, const offsite::DestinationRecords& records,
                               const std::vector<backup::Brief>& copies,
                               const std::vector<archive::Chain>& chains);

// Returns the restored clusters that replaced a timeline which ended at `end`. A test restore that
// ran alongside it does not count. Does no I/O.
std::vector<std::uint64_t> ListSuccessors(std::uint64_t cluster_id, WallTime end,
                                          const offsite::DestinationRecords& records,
                                          const std::vector<backup::Brief>& copies,
                                          const std::vector<archive::Chain>& chains);

// Returns a risk if the directory of a copy has an archive with later changes. Reads only names.
Findings ListAdjacentArchiveRisks(Files& files, const Files::Path& file,
                                  const backup::Manifest& copy);

// Whether a copy may come from a clone (archive/branches.h).
bool MayBeOfBranch(const archive::ArchiveReader& archive, const backup::Brief& copy);
// `copies` are the IDs of the copies that may come from this clone, newest first.
Finding MakeCloneRisk(const archive::CloneBranch& branch, const std::vector<std::string>& copies);

}  // namespace warden::recovery_point
