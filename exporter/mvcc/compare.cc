#include "exporter/mvcc/compare.h"

#include <algorithm>

namespace warden::mvcc {
namespace {

// The result of comparing the records that were sampled in both copies.
struct Overlap {
  std::optional<std::int64_t> first_difference;
  std::optional<std::int64_t> last_agreement;  // before the first difference
};

Overlap FindOverlap(const HistorySummary& one, const HistorySummary& other) {
  const std::vector<RecordDigest>& others = other.samples.records;
  Overlap overlap;
  for (const RecordDigest& record : one.samples.records) {
    const auto same =
        std::ranges::lower_bound(others, record.revision, {}, &RecordDigest::revision);
    if (same == others.end() || same->revision != record.revision) continue;
    if (same->digest != record.digest) {
      overlap.first_difference = record.revision.main;
      break;
    }
    overlap.last_agreement = record.revision.main;
  }
  return overlap;
}

// Returns the newest sampled revision up to `until`, or 0 if there is none.
std::int64_t NewestRecord(const HistorySummary& copy, std::int64_t until) {
  std::int64_t newest = 0;
  for (const RecordDigest& record : copy.samples.records) {
    if (record.revision.main <= until) newest = record.revision.main;
  }
  return newest;
}

// Whether `whole` has the entry that `part` has at this index.
Answer HasEntry(const HistorySummary& whole, const HistorySummary& part, std::uint64_t index) {
  if (!whole.log || IsSameCluster(whole, part) != Answer::kYes) return Answer::kUnknown;
  if (index > whole.log->last_index) return Answer::kNo;
  const auto own = std::ranges::find(whole.samples.entries, index, &EntryDigest::index);
  const auto other = std::ranges::find(part.samples.entries, index, &EntryDigest::index);
  if (own == whole.samples.entries.end() || other == part.samples.entries.end()) {
    return Answer::kUnknown;
  }
  const bool differs = own->digest && other->digest && own->digest != other->digest;
  return own->term == other->term && !differs ? Answer::kYes : Answer::kNo;
}

// A revision is committed only once. So if `whole` has committed other writes where `part` has
// only unconfirmed ones, no client has seen these acknowledged.
bool IsRefuted(const HistorySummary& whole, const HistorySummary& part, const Overlap& overlap) {
  const std::int64_t difference = overlap.first_difference.value_or(0);
  if (!part.confirmed_revision || difference <= *part.confirmed_revision) return false;
  const bool has_same_start =
      overlap.last_agreement >= part.confirmed_revision || *part.confirmed_revision == 1;
  return has_same_start && difference <= whole.confirmed_revision.value_or(difference);
}

// Whether `part` ends among the revisions that a restore has skipped in `whole`.
bool IsSkipped(const HistorySummary& whole, const HistorySummary& part) {
  return whole.bump && whole.bump->from && part.revision > whole.bump->from &&
         part.revision < whole.bump->to;
}

// Whether the newest record in the database of `part` is also in `whole`.
bool HasNewestRecord(const HistorySummary& whole, const HistorySummary& part,
                     const Overlap& overlap) {
  if (!part.revision || part.revision > whole.revision) return false;
  // A compaction removes the record of a deletion, even if it is the newest record.
  const bool is_compacted = part.compacted >= *part.revision;
  return overlap.last_agreement ==
         (is_compacted ? NewestRecord(part, *part.revision) : part.revision);
}

template <typename Point>
void AddPoint(Point point, std::vector<Point>& next, std::vector<Point>& done) {
  if (point == 0 || std::ranges::count(done, point) > 0) return;
  next.push_back(point);
  done.push_back(point);
}

}  // namespace

Answer IsSameCluster(const HistorySummary& one, const HistorySummary& other) {
  if (one.cluster_id && other.cluster_id) {
    return one.cluster_id == other.cluster_id ? Answer::kYes : Answer::kNo;
  }
  // A restore by etcd's tools can leave the old members in the database, so all ids must agree.
  const bool has_same_members =
      !one.member_ids.empty() && std::ranges::is_permutation(one.member_ids, other.member_ids);
  return has_same_members ? Answer::kYes : Answer::kUnknown;
}

Answer HasSameRecords(const HistorySummary& one, const HistorySummary& other) {
  const Overlap overlap = FindOverlap(one, other);
  if (overlap.first_difference) return Answer::kNo;
  return overlap.last_agreement ? Answer::kYes : Answer::kUnknown;
}

Break FindBreak(const HistorySummary& earlier, const HistorySummary& later) {
  if (IsSameCluster(earlier, later) == Answer::kNo) return Break::kOtherCluster;
  if (later.revision && later.revision < earlier.revision) return Break::kLowerRevision;
  // A restore can raise the revision, but it always starts a new raft log.
  if (later.applied_index && later.applied_index < earlier.applied_index) return Break::kLowerIndex;
  if (HasSameRecords(earlier, later) == Answer::kNo) return Break::kOtherRecords;
  return Break::kNotFound;
}

void Lifetime::Add(const Lifetime& more) {
  from = std::min(from, more.from);
  to = std::max(to, more.to);
}

bool RanBeforeAndAfter(const Lifetime& one, const Lifetime& other) {
  return one.from < other.from && other.from <= other.to && other.to < one.to;
}

bool RanDuring(const Lifetime& one, const Lifetime& other, Nanoseconds margin) {
  return one.from <= std::max(other.from, other.to) && one.to > other.from + margin;
}

Answer ContainsLog(const HistorySummary& whole, const HistorySummary& part) {
  if (!whole.log || !part.log) return Answer::kUnknown;
  const Answer has_last = HasEntry(whole, part, part.log->all.last_index);
  if (has_last != Answer::kNo || whole.log->last_term <= part.log->last_term) return has_last;
  // The leader of a later term has every committed entry, so the entries that it lacks were never
  // acknowledged.
  return HasEntry(whole, part, part.log->confirmed.last_index);
}

Answer Contains(const HistorySummary& whole, const HistorySummary& part) {
  if (!part.has_writes()) return Answer::kYes;
  if (!whole.revision) return Answer::kNo;
  const Overlap overlap = FindOverlap(whole, part);
  if (overlap.first_difference && IsRefuted(whole, part, overlap)) return Answer::kYes;
  if (overlap.first_difference || IsSkipped(whole, part)) return Answer::kNo;
  if (part.revision > whole.reach()) return Answer::kNo;
  if (part.pending() == 0 && HasNewestRecord(whole, part, overlap)) return Answer::kYes;
  if (const Answer by_log = ContainsLog(whole, part); by_log != Answer::kUnknown) return by_log;
  if (part.revision && part.reach() > whole.reach()) return Answer::kNo;
  if (part.log || !part.applied_index) return Answer::kUnknown;
  // `whole` has compacted the last revision of a backup. An earlier record agrees, and both had the
  // same leader at that time.
  const bool is_same_term = HasEntry(whole, part, *part.applied_index) == Answer::kYes;
  const bool is_compacted = whole.compacted >= part.revision;
  return overlap.last_agreement && is_compacted && is_same_term ? Answer::kYes : Answer::kUnknown;
}

bool DropsUnconfirmed(const HistorySummary& whole, const HistorySummary& part) {
  if (FindOverlap(whole, part).first_difference) return Contains(whole, part) == Answer::kYes;
  const bool lacks_last =
      part.pending() > 0 && HasEntry(whole, part, part.log.value().all.last_index) == Answer::kNo;
  return lacks_last && Contains(whole, part) == Answer::kYes;
}

MissingWrites CountMissing(const HistorySummary& whole, const HistorySummary& part) {
  if (!part.revision) return {};
  const Overlap overlap = FindOverlap(whole, part);
  std::int64_t common = whole.revision.value_or(1);
  if (whole.bump && IsSkipped(whole, part)) common = whole.bump->from.value_or(common);
  if (overlap.first_difference) common = *overlap.first_difference - 1;
  // Compaction can hide where the copies diverged, so the last common revision needs evidence.
  const bool is_exact = overlap.last_agreement.value_or(1) >= common ||
                        (!overlap.first_difference && ContainsLog(part, whole) == Answer::kYes);
  if (part.bump && part.bump->to > common) {
    const std::int64_t before = part.bump->from.value_or(common) - common;
    return {part.reach() - part.bump->to + std::max<std::int64_t>(before, 0),
            is_exact && part.bump->from.has_value()};
  }
  return {std::max<std::int64_t>(part.reach() - common, 0), is_exact};
}

SamplePoints FindSamplePoints(const std::vector<HistorySummary>& copies, SamplePoints& done) {
  SamplePoints next;
  const auto add_revision = [&](std::int64_t each) {
    AddPoint(each, next.revisions, done.revisions);
  };
  const auto add_index = [&](std::uint64_t each) { AddPoint(each, next.indexes, done.indexes); };
  for (const HistorySummary& copy : copies) {
    add_revision(copy.revision.value_or(0));
    add_revision(copy.confirmed_revision.value_or(0));
    add_index(copy.applied_index.value_or(0));
    if (copy.log) add_index(copy.log->all.last_index);
    if (copy.log) add_index(copy.log->confirmed.last_index);
    for (const HistorySummary& other : copies) {
      // After a compaction, the newest record that both have can be much older.
      if (other.compacted >= copy.revision)
        add_revision(NewestRecord(other, copy.revision.value_or(0)));
      const Overlap overlap = FindOverlap(copy, other);
      if (!overlap.first_difference) continue;
      const std::int64_t agreed = overlap.last_agreement.value_or(1);
      add_revision(agreed + (*overlap.first_difference - agreed) / 2);
    }
  }
  return next;
}

}  // namespace warden::mvcc
