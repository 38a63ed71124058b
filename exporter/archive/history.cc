#include "exporter/archive/history.h"

#include <algorithm>
#include <span>

#include "exporter/datadir/encode.h"

namespace warden::archive {
namespace {

// A record as an entry of the bucket `key`.
Status ToEntry(std::int64_t revision, const ArchivedRecord& record, std::string& raw,
               mvcc::Entry& entry) {
  raw = datadir::RevisionKey(revision, record.sub);
  if (record.is_delete) raw += 't';
  const std::size_t key_bytes = raw.size();
  raw += record.record;
  entry.raw = raw;
  return mvcc::ParseRecord(entry.raw.substr(0, key_bytes), entry.raw.substr(key_bytes),
                           entry.record);
}

}  // namespace

Result<Position> PositionOf(const mvcc::KeySpace& snapshot, std::uint64_t cluster_id,
                            const std::stop_token& stop, std::int64_t expected) {
  const std::int64_t compacted = snapshot.contents().compaction().revision;
  Position position{.cluster_id = cluster_id, .revision = std::max<std::int64_t>(compacted, 1)};
  std::vector<etcd::KeyEvent> events;
  WARDEN_RETURN_IF_ERROR(snapshot.ForEachFrom(
      std::max(position.revision, expected),
      [&](const mvcc::Entry& entry) {
        const std::int64_t revision = entry.record.revision.main;
        if (revision != position.revision) events.clear();
        position.revision = revision;
        const std::size_t key_bytes = mvcc::kRevisionBytes + (entry.record.is_tombstone ? 1 : 0);
        events.push_back({.revision = revision,
                          .is_delete = entry.record.is_tombstone,
                          .record = std::string(entry.raw.substr(key_bytes))});
        return true;
      },
      stop));
  if (events.empty() && expected > position.revision) return PositionOf(snapshot, cluster_id, stop);
  // A compaction may have removed a part of that revision.
  if (position.revision > compacted && !events.empty()) {
    position.link = LinkTo(EncodeRevision(position.revision, events));
  }
  return position;
}

History::History(const ArchiveReader& archive, const Era& era) : archive_(&archive) {
  for (const Chain& chain : archive.listing().chains) {
    if (archive.eras().Of(chain) != era) continue;
    for (const SegmentFile& file : archive.listing().SegmentsOf(chain)) {
      const std::int64_t last = std::min(file.last, chain.usable_until());
      const std::int64_t first = std::max(file.first, chain.lowest_base() + 1);
      if (last >= first) segments_.push_back({.file = &file, .first = first, .last = last});
    }
  }
  std::ranges::stable_sort(segments_, {}, &Usable::first);
  std::int64_t highest = 0;
  for (Usable& each : segments_) each.highest = highest = std::max(highest, each.last);
}

std::vector<History::Part> History::Parts() const {
  std::vector<Part> parts;
  for (const Usable& each : segments_) {
    const std::int64_t first = std::max(each.first, parts.empty() ? 0 : parts.back().last + 1);
    if (first <= each.last) parts.push_back({each.file, first, each.last});
  }
  return parts;
}

std::int64_t History::Reach(std::int64_t revision) const {
  for (const Usable& each : segments_) {
    if (each.first <= revision + 1) revision = std::max(revision, each.last);
  }
  return revision;
}

Status History::Prefetch(std::int64_t after, std::int64_t last) const {
  std::vector<SegmentFile> files;
  for (const Usable& each : segments_) {
    if (after >= last || each.first > after + 1) break;
    if (each.last <= after) continue;
    files.push_back(*each.file);
    after = each.last;
  }
  return archive_->Prefetch(files);
}

void History::PrefetchPartsOf(const SegmentFile& merged, std::int64_t after) const {
  std::vector<SegmentFile> parts;
  for (auto each = std::ranges::upper_bound(segments_, after, {}, &Usable::highest);
       each != segments_.end() && each->first <= merged.last; ++each) {
    if (each->last > after && merged.Covers(*each->file)) parts.push_back(*each->file);
  }
  archive_->Prefetch(parts).IgnoreError("the read of a part reports a failure");
}

void History::ForEachSegmentAfter(std::int64_t revision,
                                  const std::function<bool(const Segment&)>& visitor) const {
  for (const Usable& each : segments_) {
    if (each.file->first <= revision) continue;
    const Result<Segment> segment = archive_->Read(*each.file);
    if (segment.ok() ? !visitor(*segment) : !IsFaultOfFile(segment.error())) return;
  }
}

History::Step History::Follow(const Segment& segment, std::int64_t last, Position& position,
                              const std::function<bool(const ArchivedRevision&)>& visitor) {
  const bool has_revision = segment.header().cluster_id == position.cluster_id &&
                            segment.first() <= position.revision + 1 &&
                            segment.last() > position.revision;
  if (!has_revision) return {};
  if (segment.first() == position.revision + 1) {
    const std::string& link = segment.header().link;
    if (!link.empty() && !position.link.empty() && link != position.link) return {};
  }
  Step step{.fits = true};
  std::string_view newest;
  segment.ForEach([&](const ArchivedRevision& revision) {
    if (revision.revision < position.revision) return true;
    if (revision.revision == position.revision) {
      step.fits = position.link.empty() || LinkTo(revision.content) == position.link;
      return step.fits;
    }
    if (revision.revision > last) return false;
    position.revision = revision.revision;
    newest = revision.content;
    step.goes_on = visitor(revision);
    return step.goes_on;
  });
  if (!newest.empty()) position.link = LinkTo(newest);
  return step;
}

std::optional<History::Step> History::FollowAny(
    Reading& reading, const std::function<bool(const ArchivedRevision&)>& visitor) const {
  Position& reached = reading.reached;
  const auto begin = std::ranges::upper_bound(segments_, reached.revision, {}, &Usable::highest);
  for (const auto& [file, first, last, highest] : std::span(begin, segments_.end())) {
    if (first > reached.revision + 1) break;
    if (last <= reached.revision) continue;
    const Result<Segment> segment = archive_->Read(*file);
    if (!segment.ok()) {
      reading.obstacle = segment.error();
      if (IsFaultOfFile(segment.error())) PrefetchPartsOf(*file, reached.revision);
      continue;
    }
    const Step step = Follow(*segment, last, reached, visitor);
    if (step.fits) {
      std::ranges::copy(segment->leases(), std::back_inserter(reading.leases));
      reading.obstacle = {};
      return step;
    }
    const bool is_ours = segment->header().cluster_id == reached.cluster_id;
    if (!is_ours || segment->last() <= reached.revision || !reading.obstacle.ok()) continue;
    reading.obstacle = {Code::kNotFound, "the archive after revision " +
                                             std::to_string(reached.revision) +
                                             " belongs to a different timeline"};
  }
  return std::nullopt;
}

Result<Reading> History::ForEachAfter(const Position& position,
                                      const std::function<bool(const ArchivedRevision&)>& visitor,
                                      const std::stop_token& stop) const {
  Reading reading{.reached = position};
  while (!reading.has_more) {
    if (stop.stop_requested()) return Status(Code::kCancelled, "cancelled");
    const std::optional<Step> step = FollowAny(reading, visitor);
    if (!step) break;
    reading.has_more = !step->goes_on;
  }
  return reading;
}

Status History::ForEachRecordUntil(const Position& position, std::int64_t revision,
                                   const RecordVisitor& visitor,
                                   const std::stop_token& stop) const {
  if (revision <= position.revision) return {};
  Status visited;
  const auto visit = [&](const ArchivedRevision& each) {
    const Status parsed = ForEachRecord(each.content, [&](const ArchivedRecord& record) {
      if (visited.ok()) visited = visitor(each.revision, record);
    });
    if (visited.ok()) visited = parsed;
    return visited.ok() && each.revision < revision;
  };
  WARDEN_ASSIGN_OR_RETURN(const Reading reading, ForEachAfter(position, visit, stop));
  if (!visited.ok() || reading.reached.revision == revision) return visited;
  WARDEN_RETURN_IF_ERROR(reading.obstacle);
  return {Code::kNotFound,
          "the archive ends at revision " + std::to_string(reading.reached.revision)};
}

mvcc::RecordSource JoinRecords(const mvcc::KeySpace& snapshot, const History& history,
                               const Position& position, std::int64_t revision) {
  return [&snapshot, &history, position, revision](const mvcc::KeySpace::Visitor& visitor,
                                                   const std::stop_token& stop) -> Status {
    std::uint64_t next = 0;
    bool goes_on = true;
    WARDEN_RETURN_IF_ERROR(snapshot.ForEach(
        [&](const mvcc::Entry& entry) {
          next = entry.number + 1;
          goes_on = visitor(entry);
          return goes_on;
        },
        stop));
    if (!goes_on) return {};
    std::string raw;
    Status read = history.ForEachRecordUntil(
        position, revision,
        [&](std::int64_t main, const ArchivedRecord& record) {
          mvcc::Entry entry{.number = next++, .record = {}, .raw = {}};
          WARDEN_RETURN_IF_ERROR(ToEntry(main, record, raw, entry));
          goes_on = visitor(entry);
          return goes_on ? Status() : Status(Code::kCancelled, "the visitor has enough");
        },
        stop);
    return goes_on ? read : Status();
  };
}

}  // namespace warden::archive
