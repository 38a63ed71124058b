// Additional checks for a base that no meta page refers to. They use the whole WAL and every leaf
// of the damaged file, and fail with kDataLoss and a clause about the base.
#pragma once

#include "exporter/mvcc/key_space.h"
#include "exporter/salvage/wal.h"

namespace warden::salvage {

// Before the last compaction, a lost record looks like a compacted one, and a stale page can bring
// a deleted key back. This looks for evidence of either. Keeps the names of all keys in memory.
Status CheckLiveKeys(const mvcc::KeySpace& base, const bbolt::Database& damaged, const Wal& wal,
                     const Env& env);

// Checks that the replay has reached `required_revision`, and has reproduced the records after
// `base_revision` that are still readable. A replay from the wrong entry would shift them.
Status CheckReplayedRecords(const mvcc::KeySpace& result, std::int64_t base_revision,
                            std::int64_t required_revision, const bbolt::Database& damaged,
                            const Env& env);

}  // namespace warden::salvage
