// The part of `backup verify` that concerns the copies of backups at one destination.
#pragma once

#include <cstdint>

#include "exporter/config/config.h"
#include "exporter/offsite/fetch.h"
#include "exporter/offsite/inspect.h"
#include "exporter/recovery_point/archive_report.h"
#include "exporter/recovery_point/tools.h"

namespace warden::recovery_point {

// Compares all recorded copies with the listing, and reads at most so many bytes. Unless it is a
// preview, a wrong copy loses its record, so that the backup is copied again.
Result<offsite::CopyInspection> VerifyCopies(const config::ClusterConfig& cluster,
                                             const config::DestinationConfig& destination,
                                             std::uint64_t bytes_max, bool is_preview,
                                             const Tools& tools);

// Reads every segment at the destination as a new machine would, and repairs nothing.
VerifiedArchive ReadArchiveAt(const config::ClusterConfig& cluster, const std::string& destination,
                              const offsite::FetchOptions& fetch, const Tools& tools);

}  // namespace warden::recovery_point
