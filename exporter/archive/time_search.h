// Finds the revision that the cluster had at a time.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "exporter/archive/reader.h"
#include "exporter/backup/manifest.h"

namespace warden::archive {

struct RevisionAt {
  Era era;
  std::int64_t revision = 0;
  // By how many seconds the clock was set after that time, in all. One of its settings was wrong.
  std::int64_t later_clock_steps = 0;
};

// Reads a few segments. kNotFound: the archive has no evidence for the time. kFailedPrecondition:
// the time is uncertain, or in quarantine. Otherwise fails as ArchiveReader::Read.
Result<RevisionAt> FindRevisionAt(const ArchiveReader& archive,
                                  const std::vector<backup::Manifest>& backups, WallTime time);

}  // namespace warden::archive
