// Looks for damage in a well-formed database. bbolt's data pages have no checksums, so the evidence
// comes from the WAL, from etcd's invariants and from other copies.
#pragma once

#include <string>

#include "exporter/mvcc/key_space.h"
#include "exporter/salvage/wal.h"

namespace warden::salvage {

// The number of puts needed for a conclusion. One put can match by chance, because clients often
// write the same value again.
inline constexpr std::uint64_t kConvincingPuts = 3;

// A zeroed sector inside a long value leaves the page well formed.
bool HasZeroedSector(const mvcc::Entry& entry);

// Whether two records can be adjacent. Only a compaction leaves gaps between revisions.
bool CanFollow(const mvcc::Revision& next, const mvcc::Revision& previous, std::int64_t compaction);

struct Audit {
  // The number of put records whose key and value are in the WAL, and of the others.
  std::uint64_t logged_puts = 0;
  std::uint64_t unlogged_puts = 0;
  bool is_newest_put_logged = false;
  bool predates_wal = false;  // the oldest puts are all unlogged
  // The revision of an unlogged put that the WAL should have, because it has the puts before it.
  std::int64_t altered_revision = 0;
  std::string suspicion;  // a clause about the first sign of damage, if there is one
};

Result<Audit> AuditRecords(const mvcc::KeySpace& keys, const Wal& wal, const std::stop_token& stop);

// Returns a revision at which the two copies differ in a way that no compaction explains.
// Returns 0 if they agree, or if they are mostly unrelated.
Result<std::int64_t> FindDisagreement(const mvcc::KeySpace& keys, const mvcc::KeySpace& reference,
                                      const std::stop_token& stop);

}  // namespace warden::salvage
