// Separates the archives of hosts that recorded different histories at the same time.
//
// For example, a production VM is cloned for a test. The clone has the same cluster ID, signing
// keys and destination, so the destination receives two different histories for the same hours. The
// chains of the one that started later form a branch, and all other chains form the trunk. Nothing
// here tells which of the two is production.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "exporter/archive/eras.h"
#include "exporter/backup/brief.h"

namespace warden::archive {

// Two histories ran concurrently if they overlap by more than this.
inline constexpr Seconds kOverlapMin{5};

struct CloneBranch {
  WallTime from{};
  WallTime to{};
  ArchiveListing listing = {};
};

// Moves the chains and segments of every branch out of `listing`, which leaves the trunk.
std::vector<CloneBranch> SplitOffBranches(ArchiveListing& listing, const Eras::SegmentReader& read);

// Returns the line that a backup belongs to: 0 for the trunk, or N for the Nth branch. `writer` is
// from its manifest. Returns nullopt if several lines were running and none is known to have it.
std::optional<std::size_t> FindLine(const ArchiveListing& trunk,
                                    const std::vector<CloneBranch>& branches,
                                    const backup::Brief& backup, const std::string& writer);

}  // namespace warden::archive
