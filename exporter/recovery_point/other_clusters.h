// Warns when a destination also holds data from other clusters, or a copy has an archive next to
// it.
#pragma once

#include <cstdint>
#include <vector>

#include "exporter/base/files.h"
#include "exporter/base/finding.h"
#include "exporter/offsite/description.h"

namespace warden::recovery_point {

// Returns a warning for each cluster that is not related to the chosen one by a restore.
Findings ListOtherClusterRisks(std::uint64_t chosen, const offsite::DestinationRecords& records,
                               const std::vector<backup::Brief>& copies);

// Returns a risk if the directory of a copy has an archive with later changes. Reads only names.
Findings ListAdjacentArchiveRisks(Files& files, const Files::Path& file,
                                  const backup::Manifest& copy);

}  // namespace warden::recovery_point
