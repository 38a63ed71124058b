// Detects archives that were uploaded by a clone of a host.
//
// For example, a production VM is cloned for a test. The clone has the same cluster ID, signing
// keys and destination, so the destination receives two different histories for the same hours. The
// one that started later and did not outlive the other is a branch, which readers exclude and
// report.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "exporter/archive/eras.h"
#include "exporter/backup/brief.h"

namespace warden::archive {

struct CloneBranch {
  std::uint64_t cluster_id = 0;
  std::int64_t shared_revision = 0;  // both histories have the revisions up to this one
  WallTime from{};
  WallTime to{};
  std::set<std::string> chains = {};

  // Whether the backup may come from the clone. Manifests do not identify their timeline, so this
  // also matches the original's backups from the same time.
  bool MayHave(const backup::Brief& backup) const;
};

// `own` holds the IDs of this host's chains, which are never treated as a branch.
std::vector<CloneBranch> FindCloneBranches(const ArchiveListing& listing,
                                           const std::set<std::string>& own,
                                           const Eras::SegmentReader& read);

}  // namespace warden::archive
