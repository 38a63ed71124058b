// Finds the newest readable version of each key on all leaf pages of a damaged database.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "exporter/salvage/remains.h"

namespace warden::salvage {

// A record's place in the file. Values are not kept in memory.
struct SurvivingRecord {
  mvcc::Revision revision;
  std::string key;
  std::uint64_t digest = 0;  // as DigestPut
  std::int64_t lease = 0;
  bbolt::PageId page = 0;
  std::uint32_t element = 0;
  std::uint32_t size_bytes = 0;
  bool is_tombstone = false;
  bool is_linked = false;
  bool is_suspect = false;  // contains a sector of zeros
};

struct SurvivingKeys {
  std::vector<SurvivingRecord> records;  // of live keys, in revision order
  std::uint64_t size_bytes = 0;          // of these records
  std::int64_t revision = 0;
  std::uint64_t missing_revisions = 0;  // since the last known compaction
};

// A key bucket of up to a quarter of a page is stored inside the root bucket's leaf. Returns that
// node if `leaf` has it, and otherwise `leaf`.
bbolt::Node FindKeyLeaf(const bbolt::Node& leaf);

// Fails as ReadableFile, or with kCancelled.
Result<SurvivingKeys> FindSurvivingKeys(const bbolt::Database& database, const Remains& remains,
                                        const Env& env);

}  // namespace warden::salvage
