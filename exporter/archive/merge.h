// Merges small segments into larger segments as they age. A merged segment has the format of every
// other segment, and the same revisions, times and leases as its parts.
//
// The parts are deleted only after the merged file is on the disk and was read back. A crash in
// between leaves both, which readers accept, and the next merge deletes the parts.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "exporter/archive/store.h"

namespace warden::archive {

// What is known of a segment that was read and found good.
struct SegmentFacts {
  WallTime time{};  // of its last revision
  std::uint64_t plain_bytes = 0;
  bool is_signed = false;

  static SegmentFacts Of(const Segment& segment);
};
// nullopt: the segment is damaged, or was not read yet.
using FactsOf = std::function<std::optional<SegmentFacts>(const SegmentFile&)>;

struct Merge {
  SegmentFile merged;  // its size is 0 if it does not exist yet
  std::vector<SegmentFile> parts;
};

struct MergeRules {
  // Segments are merged for each finished span of this length, then for each span of 12 times this
  // length, and then for each span of 288 times this length.
  Seconds merge_after{};
  // Retention deletes only whole segments, so no span is longer than a quarter of this time.
  Seconds keep_within{};
  bool can_sign = false;
};

// Returns the merges that are due, the oldest first. Pure.
std::vector<Merge> PlanMerges(const ArchiveListing& listing, const FactsOf& facts_of,
                              const MergeRules& rules, WallTime now);

// Writes the index of each large segment that is too old for a merge and lacks one, until the time
// is up.
Status IndexSegments(const ArchiveStore& store, const ArchiveListing& listing,
                     const FactsOf& facts_of, const DigestKeys& keys, WallTime older_than,
                     const std::function<bool()>& has_time);

// Writes the merged segment and its index, unless it exists, and deletes the parts. Returns the
// facts of the merged segment. After a failure, the archive still has every revision.
Result<SegmentFacts> ExecuteMerge(const ArchiveStore& store, const Merge& merge,
                                  const DigestKeys& keys);

}  // namespace warden::archive
