// Resolves a wall-clock time to the revision that the cluster had then. See periods.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "exporter/archive/reader.h"
#include "exporter/backup/brief.h"

namespace warden::archive {

struct RevisionAt {
  Era era;
  std::int64_t revision = 0;
  // The sum of the clock steps after that time, in seconds. If it is not 0, the clock may have been
  // wrong when the revision was recorded.
  std::int64_t later_clock_steps = 0;
};

// Bisects the segments. Returns kNotFound if the archive does not cover the time, and
// kFailedPrecondition if the time is ambiguous or quarantined. Other errors come from
// ArchiveReader::Read(). With `era`, the chains of other eras are ignored.
Result<RevisionAt> FindRevisionAt(const ArchiveReader& archive,
                                  const std::vector<backup::Brief>& backups, WallTime time,
                                  const std::optional<Era>& era = {});

}  // namespace warden::archive
