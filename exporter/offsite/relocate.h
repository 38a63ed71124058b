// Moving to another destination: copies the backups that have no local file any more, and finds
// those that a change of the configuration leaves behind.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "exporter/offsite/copy.h"

namespace warden::offsite {

struct Relocated {
  std::size_t copied = 0;
  std::vector<Status> failures = {};  // one for each backup that `to` still lacks
};

// Copies each backup that `from` has and `to` lacks, with its pins. Files are copied as they are
// stored and one at a time, so this needs no private key, and local space for only one of them.
// Offloaded backups then rely on `to`. Nothing changes at `from`. A preview only counts.
//
// Run a DestinationCopier for `to` first, which checks and describes the destination. Fails with
// kAborted while another process uploads there.
Result<Relocated> RelocateCopies(const CopySource& source, const config::DestinationConfig& from,
                                 const config::DestinationConfig& to, bool is_preview,
                                 const CopyContext& context, const Deadline& deadline);

// Returns a warning for each location that is no longer configured, and that has the only known
// copy of a backup. Reads only the backup directory.
std::vector<std::string> DescribeStranded(const config::BackupConfig& config, Files& files);

}  // namespace warden::offsite
