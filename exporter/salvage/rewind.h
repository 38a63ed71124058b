// Rebuilds the database as it was before the damaged records were written.
//
// The records up to a revision are the state at that revision, unless a compaction has passed it.
// The other buckets have no history, so they come from a later root page, and the WAL shows what
// has changed in between.
#pragma once

#include <vector>

#include "exporter/salvage/key_pages.h"
#include "exporter/salvage/remains.h"
#include "exporter/salvage/wal.h"

namespace warden::salvage {

// A revision, and the WAL entry that created it.
struct Anchor {
  std::int64_t revision = 0;
  WalEntry entry;
};

struct Rewind {
  const bbolt::Database& database;
  const Wal& wal;
  const Remains& root;  // its raft index must be in the WAL
  const LeafRun& run;
  std::int64_t compaction = 0;  // the highest that can have reached the file

  // Returns the earliest and the latest point to which the database can be rewound, if any. The
  // earliest relies least on recently written pages.
  Result<std::vector<Anchor>> FindAnchors(const std::stop_token& stop) const;

  // Fails with kDataLoss if the leases at the anchor are uncertain.
  Status Write(const Anchor& anchor, WritableFile& output, const std::stop_token& stop) const;
};

}  // namespace warden::salvage
