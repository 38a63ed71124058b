#include "exporter/archive/eras.h"

#include <algorithm>
#include <iterator>
#include <span>

#include "exporter/base/crc32c.h"
#include "exporter/mvcc/compare.h"

namespace warden::archive {
namespace {

// nullptr: no segment of the chain has the revision.
const SegmentFile* SegmentWith(std::span<const SegmentFile> files, std::int64_t revision) {
  const auto found = std::ranges::find_if(files, [&](const SegmentFile& file) {
    return file.first <= revision && revision <= file.last;
  });
  return found == files.end() ? nullptr : &*found;
}

// An unreadable segment gives no sample. Whoever needs its revisions reports the damage.
mvcc::HistorySummary SampleSegment(const Result<Segment>& segment, std::int64_t revision) {
  mvcc::HistorySummary summary;
  if (!segment.ok()) return summary;
  segment->ForEach([&](const ArchivedRevision& each) {
    if (each.revision != revision) return each.revision < revision;
    summary.samples.records.push_back({{revision, 0}, Crc32c().Add(each.content).value()});
    return false;
  });
  return summary;
}

// What the chains' records show if their segments cannot be compared, as without the private key.
bool RecordsDiverge(const ArchiveListing& listing, const Chain& earlier, const Chain& later) {
  const bool has_gone_back = later.begun() > earlier.covered && later.covered > later.begun() &&
                             later.covered_revision < earlier.covered_revision;
  if (has_gone_back || later.follows.empty()) return has_gone_back;
  // A host was cloned or rolled back if two chains continue from the same revision of one chain.
  const bool has_same_origin =
      earlier.id == later.follows || earlier.follows == later.follows ||
      std::ranges::count(listing.ListFollowed(earlier), later.follows, &Chain::id) > 0;
  return has_same_origin &&
         std::min(listing.NewestOf(earlier), listing.NewestOf(later)) > later.lowest_base();
}

}  // namespace

// The chains can have the same revisions up to the backup that was restored, so the newest common
// revision tells.
bool HasOtherHistory(const ArchiveListing& listing, const Eras::SegmentReader& read,
                     const Chain& earlier, const Chain& later) {
  // Revisions only rise, but a chain that follows another one begins in the past. A fetched chain
  // of an earlier version may lack its begin, and the clocks of two writers may be in another
  // order.
  const bool is_order_known =
      !earlier.is_fetched() || (!earlier.writer.empty() && later.begun() > earlier.covered);
  const mvcc::Break at_start =
      mvcc::FindBreak({.revision = earlier.after}, {.revision = later.after});
  if (is_order_known && later.follows.empty() && at_start != mvcc::Break::kNotFound) return true;
  const std::int64_t common = std::min(listing.NewestOf(earlier), listing.NewestOf(later));
  const SegmentFile* one = SegmentWith(listing.SegmentsOf(earlier), common);
  const SegmentFile* other = SegmentWith(listing.SegmentsOf(later), common);
  if (one == nullptr || other == nullptr) return RecordsDiverge(listing, earlier, later);
  const mvcc::HistorySummary before = SampleSegment(read(*one), common);
  const mvcc::Answer is_same = mvcc::HasSameRecords(before, SampleSegment(read(*other), common));
  if (is_same == mvcc::Answer::kUnknown) return RecordsDiverge(listing, earlier, later);
  return is_same == mvcc::Answer::kNo;
}

Eras Eras::Find(const ArchiveListing& listing, const SegmentReader& read) {
  Eras eras;
  for (auto later = listing.chains.begin(); later != listing.chains.end(); ++later) {
    std::vector<WallTime>& begins = eras.begins_[later->cluster_id];
    const bool begins_era = std::any_of(listing.chains.begin(), later, [&](const Chain& earlier) {
      return eras.Of(earlier) == eras.Of(*later) && HasOtherHistory(listing, read, earlier, *later);
    });
    if (begins_era) {
      // If the clock went back, the abandoned chain seems to end after this one begins. That second
      // boundary would separate this chain from all its later backups.
      std::erase_if(begins, [&](WallTime begin) { return begin > later->begun(); });
      begins.push_back(later->begun());
    }
    if (!later->is_abandoned) continue;
    // The restore was at some time after the cluster was last seen with this history. Several
    // etcd-wardens have seen it for the last time at different times.
    const WallTime end = std::max(later->covered, later->begun()) + Milliseconds(1);
    if (!eras.IsAbandoned(eras.Of(*later))) begins.push_back(end);
    begins.back() = std::max(begins.back(), end);

    const auto next = std::next(later);
    eras.abandoned_.push_back({.era = eras.Of(*later),
                               .covered = later->covered,
                               .covered_revision = later->covered_revision,
                               .ended_at = later->ended_at,
                               .has_lost_data = next != listing.chains.end() &&
                                                !next->is_unreadable() &&
                                                (next->cluster_id != later->cluster_id ||
                                                 next->lowest_base() < later->covered_revision)});
  }
  return eras;
}

Era Eras::At(std::uint64_t cluster_id, WallTime time) const {
  const auto begins = begins_.find(cluster_id);
  if (begins == begins_.end()) return {.cluster_id = cluster_id};
  return {.cluster_id = cluster_id,
          .number = static_cast<int>(std::ranges::count_if(
              begins->second, [&](WallTime begin) { return begin <= time; }))};
}

Era Eras::OfBackup(std::uint64_t cluster_id, WallTime started, WallTime created,
                   std::optional<std::int64_t> revision) const {
  const Era by_time = At(cluster_id, created);
  const Era previous{.cluster_id = cluster_id, .number = by_time.number - 1};
  for (const AbandonedChain& chain : abandoned_) {
    if (chain.era != previous || !revision || started >= chain.ended_at) continue;
    // After a restore that bumps the revision, a higher one can also be from the next era.
    const bool continues_chain =
        *revision > chain.covered_revision
            ? chain.has_lost_data
            : *revision == chain.covered_revision || started <= chain.covered;
    if (continues_chain) return previous;
  }
  return by_time;
}

bool Eras::IsAbandoned(const Era& era) const {
  const auto begins = begins_.find(era.cluster_id);
  return begins != begins_.end() && era.number < std::ssize(begins->second);
}

}  // namespace warden::archive
