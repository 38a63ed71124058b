// Checks that a database is at the raft index that it claims.
//
// A stale or reused page can add or remove the newest records while the tree stays well formed, and
// a snapshot that was assembled from the archive keeps the index of its base. Replaying from the
// wrong index would skip or repeat writes. So this check walks back through the entries before the
// index: each must either explain the next older revision, or plausibly have changed nothing.
#pragma once

#include <map>

#include "exporter/mvcc/key_space.h"
#include "exporter/salvage/wal.h"

namespace warden::salvage {

// All zero for a key that does not exist.
struct KeyCounters {
  std::int64_t version = 0;
  std::int64_t create_revision = 0;
  std::int64_t mod_revision = 0;
  std::int64_t lease = 0;

  static KeyCounters Of(const mvcc::Record& record) {
    if (record.is_tombstone) return {};
    return {record.version, record.create_revision, record.revision.main, record.lease};
  }

  bool Meets(const Condition& condition) const {
    if (condition.counter == Condition::Counter::kVersion) return version == condition.value;
    if (condition.counter == Condition::Counter::kModRevision)
      return mod_revision == condition.value;
    return create_revision == condition.value;
  }
};

// Returns the database's leases, each with the index of its last grant in the WAL, or 0.
Result<std::map<std::int64_t, std::uint64_t>> FindLeaseGrants(const mvcc::KeySpace& keys,
                                                              const Wal& wal,
                                                              const std::stop_token& stop);

// Whether authentication or an alarm may have made etcd reject the entry with this index.
bool MayBeRejected(std::uint64_t index, const mvcc::Contents& contents, const Wal& wal);

// Returns the index of the last entry that requested the database's compaction, or 0.
Result<std::uint64_t> FindCompactionEntry(const mvcc::Contents& contents, const Wal& wal);

// Returns the index of an entry that contradicts the database, or 0. `revision` is the database's.
// A request whose outcome is hard to predict never counts as a contradiction.
Result<std::uint64_t> FindContradiction(const mvcc::KeySpace& keys, std::int64_t revision,
                                        const Wal& wal, const std::stop_token& stop);

}  // namespace warden::salvage
