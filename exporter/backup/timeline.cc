#include "exporter/backup/timeline.h"
#include "exporter/backup/summary_cache.h"

#include <algorithm>
#include <utility>

namespace warden::backup {
namespace {

void AddSightings(const Brief& backup, std::vector<Sighting>& sightings) {
  // A clock that was set meanwhile tells nothing.
  if (backup.created < backup.started) return;
  sightings.push_back({.to = backup.started, .revision = backup.revision_before});
  if (!backup.revision) return;
  sightings.push_back({.from = backup.started, .to = backup.created, .revision = *backup.revision});
}

// The lowest revision that was seen at this time or later.
class LowestAfter {
 public:
  explicit LowestAfter(std::vector<Sighting> sightings) : sightings_(std::move(sightings)) {
    std::ranges::sort(sightings_, {}, &Sighting::from);
    for (std::size_t i = sightings_.size(); i-- > 1;) {
      sightings_[i - 1].revision = std::min(sightings_[i - 1].revision, sightings_[i].revision);
    }
  }
  bool Contradicts(WallTime time, std::int64_t revision) const {
    const auto later = std::ranges::lower_bound(sightings_, time, {}, &Sighting::from);
    return later != sightings_.end() && later->revision < revision;
  }

 private:
  std::vector<Sighting> sightings_;  // each has the lowest revision from its time on
};

}  // namespace

std::vector<Sighting> Timeline::Certain() const {
  const LowestAfter lowest(sightings_);
  std::vector<Sighting> certain = sightings_;
  std::erase_if(certain,
                [&](const Sighting& each) { return lowest.Contradicts(each.to, each.revision); });
  return certain;
}

Timeline TimelineOf(const std::vector<Brief>& backups, const std::vector<RevisionMark>& marks,
                    std::uint64_t cluster_id, WallTime now) {
  std::vector<Sighting> sightings;
  std::vector<RevisionHolder> holders;
  for (const Brief& backup : backups) {
    const bool is_usable =
        backup.cluster_id == cluster_id && backup.quarantined.empty() && !backup.IsFromFuture(now);
    if (!is_usable) continue;
    AddSightings(backup, sightings);
    const auto oldest = backup.compact_revision;
    if (!oldest || !backup.revision) continue;
    holders.push_back({.id = backup.id,
                       .created = backup.created,
                       .oldest = *oldest,
                       .newest = *backup.revision});
  }
  for (const RevisionMark& mark : marks) {
    if (mark.cluster_id != cluster_id || mark.at > now + kClockSkewMax) continue;
    sightings.push_back({.from = mark.at, .to = mark.at + kMarkDoubt, .revision = mark.revision});
  }
  std::ranges::reverse(holders);
  return Timeline(std::move(sightings), std::move(holders));
}

Result<Timeline> Timeline::Load(Files& files, const Files::Path& directory,
                                std::uint64_t cluster_id, WallTime now) {
  WARDEN_ASSIGN_OR_RETURN(const SummaryPtr summary, ReadSummary(files, directory));
  const auto marks = LoadRevisionMarks(files, directory).IgnoreError("later times stay unknown");
  return TimelineOf(summary->backups, marks.value_or(std::vector<RevisionMark>()), cluster_id, now);
}

std::optional<StateAt> Timeline::At(WallTime time) const {
  const std::vector<Sighting> certain = Certain();
  const Sighting* before = nullptr;
  const Sighting* after = nullptr;
  for (const Sighting& each : certain) {
    if (each.to <= time && (before == nullptr || std::pair(each.revision, each.to) >
                                                     std::pair(before->revision, before->to))) {
      before = &each;
    }
    if (each.from >= time && (after == nullptr || std::pair(each.revision, each.from) <
                                                      std::pair(after->revision, after->from))) {
      after = &each;
    }
  }
  if (before == nullptr || after == nullptr) return std::nullopt;
  return StateAt{.before = *before, .after = *after};
}

std::optional<TimeRange> Timeline::TimesOf(std::int64_t oldest, std::int64_t newest) const {
  TimeRange range{.first = WallTime::max(), .last = WallTime::min()};
  for (const Sighting& each : Certain()) {
    if (each.revision < oldest || each.revision > newest) continue;
    range.first = std::min(range.first, each.to);
    range.last = std::max(range.last, each.from);
  }
  return range.first < range.last ? std::optional(range) : std::nullopt;
}

std::string Timeline::BackupWith(std::int64_t revision) const {
  const LowestAfter lowest(sightings_);
  const auto found = std::ranges::find_if(holders_, [&](const RevisionHolder& holder) {
    return holder.oldest <= revision && revision <= holder.newest &&
           !lowest.Contradicts(holder.created, holder.newest);
  });
  return found == holders_.end() ? "" : found->id;
}

}  // namespace warden::backup
