// The index of a merged or large segment: its times and its keys. A reader can tell from it whether
// it needs the segment. It is in the file index/<chain>.<first>-<last>.index; numbers are
// little-endian.
//
//   head     "EWIDX1\r\n" | first revision u64 | last revision u64 | first time u64 | last time u64
//   digest   64 bytes: the keyed digest of the SHA-256 of head and keys; zeros without a key
//   keys     zstd of { length u32 | key | puts u64 | deletions u64 | bytes u64 }, sorted by key
//
// The index can be missing. A reader then opens the segment.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "exporter/archive/store.h"

namespace warden::archive {

// When the archive learnt of the first and of the last revision of a segment.
struct SegmentTimes {
  WallTime first{};
  WallTime last{};
};
SegmentTimes TimesOf(const Segment& segment);

struct KeyChanges {
  std::uint64_t puts = 0;
  std::uint64_t deletions = 0;
  std::uint64_t bytes = 0;  // of the records

  friend bool operator==(const KeyChanges&, const KeyChanges&) = default;
};
using ChangedKeys = std::map<std::string, KeyChanges, std::less<>>;

Status WriteIndex(const ArchiveStore& store, const SegmentFile& file, const Segment& segment,
                  const DigestKeys& keys);
// Reads only the head, which is not verified: use the times only as a guess.
std::optional<SegmentTimes> ReadIndexTimes(const ArchiveStore& store, const SegmentFile& file);
// The wanted keys that the segment changes. kNotFound: there is no index. kDataLoss: it
// is damaged, or `keys` do not prove it.
Result<ChangedKeys> ReadIndexKeys(const ArchiveStore& store, const SegmentFile& file,
                                  const std::function<bool(std::string_view)>& is_wanted,
                                  const DigestKeys& keys);

}  // namespace warden::archive
