// The last resort: builds a snapshot from the readable leaf pages of a damaged database and the
// values in the WAL. The cluster may never have been in that state, so the file is labeled
// (bbolt::Meta::is_partial).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/base/record.h"
#include "exporter/base/result.h"

namespace warden::salvage {

struct PartialResource {
  std::string name;  // as kubernetes::PublicNameOf
  std::uint64_t keys = 0;
  // The keys from pages outside the tree. These pages may have been free, and the keys deleted.
  std::uint64_t unlinked_keys = 0;
  std::uint64_t wal_keys = 0;  // whose value comes from the WAL

  void ListFields(RecordFields& fields);
};

struct PartialReport {
  std::int64_t revision = 0;  // the highest on a page, plus one if there are `wal_keys`
  std::uint64_t keys = 0;
  std::uint64_t unlinked_keys = 0;
  std::uint64_t wal_keys = 0;
  std::uint64_t wal_deletions = 0;         // of keys that are still on a page
  std::uint64_t skipped_writes = 0;        // in the WAL, with an unknown outcome
  std::vector<PartialResource> resources;  // sorted by name
  // Revisions between the last compaction and `revision` that left no record. Unknown if the
  // compaction is. Older losses cannot be counted, because they look like compacted records.
  std::optional<std::uint64_t> missing_revisions;
  std::uint64_t missing_leases = 0;       // replaced by short leases
  std::vector<std::string> lost_buckets;  // empty in the result
  // Values have no checksum, but a sector of zeros in one suggests damage.
  std::uint64_t suspect_values = 0;
  std::vector<std::string> suspect_keys;  // the first few of them, printable

  void ListFields(RecordFields& fields);
};

inline constexpr ErrorReason kNoReadableKeys{"no_readable_keys"};

// Writes the newest readable version of each key to `output`, which must not exist. Only reads
// its input, and needs no etcd. Checks the free space first, and leaves no file after a failure.
// Keeps the names of all keys in memory.
Result<PartialReport> RebuildPartial(const Files::Path& database, const Files::Path& wal_dir,
                                     const Files::Path& output, const Env& env);

// Returns sentences that tell the user which keys may be missing, stale or wrongly restored.
std::vector<std::string> DescribeRisks(const PartialReport& report);

}  // namespace warden::salvage
