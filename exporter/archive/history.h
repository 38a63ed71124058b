// The revisions that follow a snapshot, read from the segments of all chains. Segments of several
// chains, and so of several etcd-wardens, are joined where their revisions have the same content.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "exporter/archive/reader.h"
#include "exporter/base/result.h"
#include "exporter/mvcc/key_space.h"
#include "exporter/mvcc/visible.h"

namespace warden::archive {

// A revision that is known from elsewhere, and behind which the archive is read.
struct Position {
  std::uint64_t cluster_id = 0;
  std::int64_t revision = 0;
  std::string link = {};  // of its content; empty: unknown
};

// The newest revision of a snapshot. `expected` only saves reading the records before it; a wrong
// value does not change the result.
Result<Position> PositionOf(const mvcc::KeySpace& snapshot, std::uint64_t cluster_id,
                            const std::stop_token& stop, std::int64_t expected = 0);

struct Reading {
  bool has_more = false;  // the visitor ended it; otherwise the archive has no later revision
  Position reached;
  std::vector<LeaseLife> leases = {};  // those of the segments that were read
  // Why later revisions, which the archive has, were not visited: a segment cannot be used
  // (ArchiveReader::Read), or the cluster had another history then (kNotFound).
  Status obstacle = {};
};

class History {
 public:
  // Has the segments of the era, as far as they are not in quarantine. `archive` outlives it.
  History(const ArchiveReader& archive, const Era& era);

  // All revisions of the era in ascending order, each in one part.
  struct Part {
    const SegmentFile* file = nullptr;
    std::int64_t first = 0;
    std::int64_t last = 0;
  };
  std::vector<Part> Parts() const;

  // The newest revision to which the names of the segments lead from this revision.
  std::int64_t Reach(std::int64_t revision) const;
  // Downloads the segments that lead from one revision to the other.
  Status Prefetch(std::int64_t after, std::int64_t last) const;
  // Visits every revision behind the position, in order. Fails only with kCancelled.
  Result<Reading> ForEachAfter(const Position& position,
                               const std::function<bool(const ArchivedRevision&)>& visitor,
                               const std::stop_token& stop) const;

  // Visits each change up to the revision. Fails as the visitor, or if the revision is not reached.
  using RecordVisitor = std::function<Status(std::int64_t revision, const ArchivedRecord&)>;
  Status ForEachRecordUntil(const Position& position, std::int64_t revision,
                            const RecordVisitor& visitor, const std::stop_token& stop) const;
  // Visits the readable segments that begin behind the revision, until the visitor returns false.
  void ForEachSegmentAfter(std::int64_t revision,
                           const std::function<bool(const Segment&)>& visitor) const;

 private:
  struct Usable {
    const SegmentFile* file = nullptr;
    std::int64_t first = 0;    // the first revision that may be replayed
    std::int64_t last = 0;     // lower than that of the file if the rest is in quarantine
    std::int64_t highest = 0;  // `last` of this and of all earlier segments
  };
  // The destination can still have the parts of a merged segment that is damaged.
  void PrefetchPartsOf(const SegmentFile& merged, std::int64_t after) const;
  // Whether the segment continues the position; visits its later revisions, and moves the position.
  struct Step {
    bool fits = false;
    bool goes_on = true;
  };
  static Step Follow(const Segment& segment, std::int64_t last, Position& position,
                     const std::function<bool(const ArchivedRevision&)>& visitor);
  // The first segment that fits. nullopt: there is none.
  std::optional<Step> FollowAny(Reading& reading,
                                const std::function<bool(const ArchivedRevision&)>& visitor) const;

  const ArchiveReader* archive_;
  std::vector<Usable> segments_;  // by their first revisions
};

// The records of a snapshot and, behind them, those of the archive up to `revision`.
mvcc::RecordSource JoinRecords(const mvcc::KeySpace& snapshot, const History& history,
                               const Position& position, std::int64_t revision);

}  // namespace warden::archive
