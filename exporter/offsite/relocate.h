// Migrates to another destination by copying the backups that the daemon cannot upload, because
// they have no local file. archive/relocate.h does the same for the archive.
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
// Nothing changes at `from`. A preview only counts.
//
// Run a DestinationCopier for `to` first, which checks and describes the destination. Fails with
// kAborted while another process uploads there.
Result<Relocated> RelocateCopies(const CopySource& source, const config::DestinationConfig& from,
                                 const config::DestinationConfig& to, bool is_preview,
                                 const CopyContext& context, const Deadline& deadline);

// Copies the versions of the control plane files that `from` has and `to` lacks.
Result<std::size_t> RelocateFileVersions(const CopySource& source,
                                         const config::DestinationConfig& from,
                                         const config::DestinationConfig& to, bool is_preview,
                                         const CopyContext& context, const Deadline& deadline);

}  // namespace warden::offsite
