// Copies the archive to another destination exactly as it is stored, so no private key is needed.
#pragma once

#include <cstddef>

#include "exporter/offsite/copy.h"

namespace warden::archive {

// Copies the segments whose revisions `to` lacks, and then the records of the chains. Returns the
// number of segments. Nothing changes at `from`, and a dry run only counts. Run
// offsite::RelocateCopies first, which checks that `to` belongs to this cluster.
Result<std::size_t> RelocateArchive(const offsite::CopySource& source,
                                    const config::DestinationConfig& from,
                                    const config::DestinationConfig& to, bool is_preview,
                                    const Env& env, const Deadline& deadline);

}  // namespace warden::archive
