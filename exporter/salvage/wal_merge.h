// Improves a partial rebuild with the writes in the WAL.
//
// etcd cannot replay them, because transactions would test keys that are lost. So this estimates
// the last successful write to each key. The WAL does not record outcomes, and the estimate can be
// wrong, so it must never be used for a result that is not labeled as partial.
#pragma once

#include <cstdint>
#include <stop_token>
#include <vector>

#include "exporter/salvage/surviving_keys.h"
#include "exporter/salvage/wal.h"

namespace warden::salvage {

struct WalPut {
  WalEntry entry;
  std::size_t operation = 0;  // in Proposal::operations
  std::size_t size_bytes = 0;
};

struct WalMerge {
  std::vector<WalPut> puts;          // at most one per key
  std::uint64_t deleted_keys = 0;    // found on a page, but deleted by a later write
  std::uint64_t skipped_writes = 0;  // their outcome or their order is unknown
};

// Removes the `records` that the WAL replaces or deletes. Fails as Wal::ReadRequest, or with
// kCancelled.
Result<WalMerge> MergeWal(const Wal& wal, const Remains& remains,
                          std::vector<SurvivingRecord>& records, const std::stop_token& stop);

}  // namespace warden::salvage
