#include "exporter/history/replay.h"

#include <algorithm>
#include <optional>

namespace warden::history {
namespace {

constexpr std::size_t kListedIncidentsMax = 2'000;
// A snapshot has no timestamps, so each revision is assumed to take this long.
constexpr Milliseconds kAssumedTimePerRevision{100};

bool IsAnyKey(std::string_view /*key*/) {
  return true;
}

Result<std::optional<WallTime>> FindTimeOf(ChangeLog& log, std::int64_t revision) {
  std::optional<WallTime> time;
  WARDEN_RETURN_IF_ERROR(
      log.Visit({revision, revision}, IsAnyKey, [&](const Change& change) { time = change.time; }));
  return time;
}

// Returns a revision early enough that nothing before it can affect the incidents at `revision`.
Result<std::int64_t> FindLookback(ChangeLog& log, std::int64_t revision) {
  const std::vector<Revisions>& parts = log.parts();
  auto part = std::ranges::lower_bound(parts, revision, {}, &Revisions::last);
  if (part == parts.begin() || part == parts.end()) return parts.front().first;
  WARDEN_ASSIGN_OR_RETURN(const auto time, FindTimeOf(log, std::max(revision, part->first)));
  for (; time && part != parts.begin(); --part) {
    WARDEN_ASSIGN_OR_RETURN(const auto earlier, FindTimeOf(log, part->first));
    if (!earlier || *time - *earlier > deletions::kIncidentMemory) return part->first;
  }
  return parts.front().first;
}

// Returns the newest base before `lookback`, or else the oldest base up to `last`; 0: there is
// none.
std::int64_t ChooseBase(ChangeLog& log, std::int64_t lookback, std::int64_t last) {
  std::int64_t base = log.BaseBefore(last);
  while (base >= lookback && base > 0) {
    const std::int64_t earlier = log.BaseBefore(base - 1);
    if (earlier == 0 || earlier >= base) break;
    base = earlier;
  }
  return base;
}

}  // namespace

Status VisitChanges(ChangeLog& log, Revisions wanted, const KeyTest& keys,
                    const ChangeVisitor& visitor) {
  for (const Revisions& part : log.parts()) {
    const Revisions cut{std::max(part.first, wanted.first), std::min(part.last, wanted.last)};
    if (cut.first <= cut.last) WARDEN_RETURN_IF_ERROR(log.Visit(cut, keys, visitor));
  }
  return {};
}

Result<Incidents> ReplayIncidents(ChangeLog& log, Revisions wanted,
                                  const kubernetes::EncryptionKeys& encryption,
                                  const ReplayVisitors& visitors) {
  Incidents incidents;
  if (wanted.first > std::min(wanted.last, log.LastRevision())) return incidents;
  deletions::IncidentTracker tracker(encryption, kListedIncidentsMax, visitors.deletion);
  WARDEN_ASSIGN_OR_RETURN(const std::int64_t lookback, FindLookback(log, wanted.first));
  const std::int64_t base = ChooseBase(log, lookback, wanted.last);
  WARDEN_RETURN_IF_ERROR(log.VisitBase(base, IsAnyKey, [&](const Change& change) {
    tracker.inventory().Apply(change.record, std::nullopt);
    tracker.inventory().MarkComplete();
  }));
  const ChangeVisitor add = [&](const Change& change) {
    incidents.has_times = change.time.has_value();
    const std::int64_t distance = change.record.revision.main - log.parts().front().first;
    const WallTime assumed(std::min<std::int64_t>(distance, 1L << 34) * kAssumedTimePerRevision);
    tracker.Add(change.record, change.time.value_or(assumed));
    if (visitors.change) visitors.change(change);
  };
  const std::int64_t first = base == 0 ? lookback : std::min(base + 1, lookback);
  for (const Revisions& part : log.parts()) {
    if (part.last < first) continue;
    if (part.first > wanted.last && !tracker.CanGrow(wanted.first, wanted.last)) break;
    WARDEN_RETURN_IF_ERROR(log.Visit({std::max(part.first, first), part.last}, IsAnyKey, add));
  }
  incidents.all = tracker.List();
  std::erase_if(incidents.all, [&](const deletions::DeletionIncident& each) {
    return each.last_revision < wanted.first || each.first_revision > wanted.last;
  });
  return incidents;
}

}  // namespace warden::history
