// Up to which revision each chain was deleted on this host, in the archive's `deleted.json`.
//
// What retention deletes is deleted at the destinations too. What is cut for lack of space stays
// there for the whole recovery window, because deleting it would free nothing here. If segments
// vanish in another way, their copies may be the last ones, and stay.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "exporter/archive/store.h"
#include "exporter/base/record.h"
#include "exporter/base/result.h"

namespace warden::archive {

// A part of a chain that was cut here, and that the destinations keep.
struct OffsitePart {
  std::string chain;
  std::int64_t after = 0;  // it begins after this revision
  WallTime keep_until{};

  void ListFields(RecordFields& fields) {
    fields("chain", chain);
    fields("after", after);
    fields("keep_until", keep_until);
  }
};

struct DeletedSegments {
  std::map<std::string, std::int64_t> until;  // the newest deleted revision of each chain
  std::vector<OffsitePart> offsite = {};

  // The newest revision that the destinations may delete; 0: none.
  std::int64_t ExpiredUntil(const std::string& chain) const;
  bool HasExpired(const std::string& chain, std::int64_t revision) const {
    return until.contains(chain) && revision <= ExpiredUntil(chain);
  }
  void ListFields(RecordFields& fields) {
    fields("chains", until);
    fields("offsite", offsite, Presence::kOptional);
  }
};

// Without a readable file, nothing was deleted.
DeletedSegments ReadDeleted(const ArchiveStore& store);
// Call this function before the segments are removed. A cut sets `keep_offsite_until`.
Status NoteDeleted(const ArchiveStore& store, const std::vector<SegmentFile>& segments,
                   std::optional<WallTime> keep_offsite_until = {});
// Lets the destinations delete the parts that they had to keep until `time` or earlier.
Status ExpireOffsiteParts(const ArchiveStore& store, WallTime time);

}  // namespace warden::archive
