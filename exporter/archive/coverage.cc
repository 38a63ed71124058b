#include "exporter/archive/coverage.h"

#include <algorithm>
#include <map>
#include <utility>

#include "exporter/archive/bases.h"
#include "exporter/base/wording.h"

namespace warden::archive {
namespace {

// A gapless sequence of revisions that starts at a base, with all the bases that it contains.
struct Run {
  std::vector<const backup::Brief*> bases;
  std::int64_t last = 0;
  const SegmentFile* last_file = nullptr;
};

SegmentCondition ConditionOf(const SegmentFile& file, const ConditionLookup& conditions) {
  return conditions ? conditions(file) : SegmentCondition::kGood;
}

// Returns a base of the preceding chain from which this chain's link can be reached, or nullptr.
const backup::Brief* FindInheritedBase(const ArchiveReader& archive, const Chain& chain,
                                       const std::map<std::string, Run>& last_runs) {
  const auto run = last_runs.find(chain.follows);
  const std::int64_t link = chain.lowest_base();
  if (run == last_runs.end() || run->second.last < link || archive.DeletedUntil(chain) > link ||
      chain.usable_until() < link)
    return nullptr;
  const Chain& earlier = *archive.listing().Find(chain.follows);
  if (archive.eras().Of(earlier) != archive.eras().Of(chain) || !archive.IsAdmitted(earlier))
    return nullptr;
  const backup::Brief* found = nullptr;
  for (const backup::Brief* base : run->second.bases) {
    if (*base->revision <= link) found = base;
  }
  return found;
}

std::vector<Run> FindRuns(const ArchiveReader& archive, const Chain& chain,
                          const std::vector<backup::Brief>& backups, const backup::Brief* inherited,
                          const ConditionLookup& conditions) {
  std::vector<Run> runs;
  const std::span<const SegmentFile> files = archive.listing().SegmentsOf(chain);
  const std::int64_t newest = std::min(archive.listing().NewestOf(chain), chain.usable_until());
  auto file = files.begin();
  std::vector<const backup::Brief*> bases = BackupsOn(chain, newest, backups, archive.eras());
  if (inherited != nullptr) bases.insert(bases.begin(), inherited);
  for (const backup::Brief* base : bases) {
    const std::int64_t begin = std::max(*base->revision, chain.lowest_base());
    if (begin < archive.DeletedUntil(chain)) continue;
    if (runs.empty() || runs.back().last < begin) runs.push_back({.bases = {}, .last = begin});
    Run& run = runs.back();
    run.bases.push_back(base);
    for (; file != files.end() && file->first <= run.last + 1; ++file) {
      if (file->last <= run.last || ConditionOf(*file, conditions) != SegmentCondition::kGood)
        continue;
      run.last = std::min(file->last, newest);
      run.last_file = &*file;
    }
  }
  return runs;
}

// Returns the time just before the run's last revision arrived, if it is known.
std::optional<WallTime> EndOf(const ArchiveReader& archive, const Run& run) {
  std::optional<WallTime> end;
  if (run.last_file == nullptr) return end;
  // This is not worth a download. Without a local segment, the bases give an earlier time.
  if (run.last_file->is_here) {
    if (const Result<Segment> segment = archive.Read(*run.last_file); segment.ok()) {
      segment->ForEach([&](const ArchivedRevision& revision) {
        if (revision.revision == run.last) end = revision.time - Milliseconds(1);
        return !end;
      });
    }
  }
  for (auto base = run.bases.rbegin(); !end && base != run.bases.rend(); ++base) {
    if (*(*base)->revision < run.last) end = (*base)->started;
  }
  return end;
}

// Appends `range`, minus the times that also occur in another period because of a clock step.
void AddUnambiguous(const ArchiveListing& listing, const Chain& chain, const Period& period,
                    Range range, std::vector<Range>& ranges) {
  std::vector<std::pair<WallTime, WallTime>> ambiguous;
  for (const Chain& other_chain : listing.chains) {
    for (const Period& other : other_chain.periods) {
      if (HaveAmbiguousTimes(chain, period, other_chain, other))
        ambiguous.emplace_back(other.from, other.to);
      if (other.from > period.to) range.limit = std::min(range.limit, other.from - Milliseconds(1));
    }
  }
  std::ranges::sort(ambiguous);
  for (const auto& [from, to] : ambiguous) {
    if (from > range.from) {
      ranges.push_back(range);
      ranges.back().to = std::min(range.to, from - Milliseconds(1));
      ranges.back().period_from.reset();
    }
    range.from = std::max(range.from, to + Milliseconds(1));
    range.gap =
        "these times are ambiguous because the clock was set back; use --at-revision for this "
        "period";
    if (range.from > range.to) return;
  }
  ranges.push_back(std::move(range));
}

std::string DescribeBreak(const Period& period) {
  const std::string cause = period.clock_step == 0
                                ? "archiving was interrupted, so the changes have no timestamps"
                                : "the clock was set " +
                                      std::string(period.clock_step > 0 ? "forward" : "back") +
                                      " by " + Span(std::chrono::abs(Seconds(period.clock_step)));
  return cause + "; use --at-revision for this period";
}

std::vector<Range> RangesOf(const ArchiveReader& archive, const Chain& chain, const Run& run) {
  const backup::Brief& base = *run.bases.front();
  const Range whole{.chain = chain.id,
                    .era = archive.eras().Of(chain),
                    .base = base.id,
                    .first_revision = std::max(*base.revision, chain.lowest_base()),
                    .last_revision = run.last,
                    .from = base.created,
                    .to = base.created,
                    .has_times = false};
  std::vector<Range> ranges;
  for (const Period& period : chain.periods) {
    if (period.first_revision > run.last) break;
    std::optional<WallTime> from;
    for (auto each = run.bases.begin(); !from && each != run.bases.end(); ++each) {
      from = FirstTimeAfter(**each, period);
    }
    const bool is_whole = period.last_revision <= run.last;
    const std::optional<WallTime> to = is_whole ? period.to : EndOf(archive, run);
    if (!from || !to || *to < *from) continue;
    Range range = whole;
    range.has_times = true;
    range.from = *from;
    range.to = std::min(*to, period.to);
    range.first_revision = std::max(whole.first_revision, period.first_revision);
    range.last_revision = std::min(run.last, period.last_revision);
    range.gap = DescribeBreak(period);
    if (is_whole && &period == &chain.periods.back()) range.period_from = period.from;
    AddUnambiguous(archive.listing(), chain, period, std::move(range), ranges);
  }
  if (ranges.empty()) return {whole};
  ranges.front().first_revision = whole.first_revision;
  ranges.back().last_revision = run.last;
  return ranges;
}

// Without a backward clock step, a chain that overlaps its predecessor comes from a clone.
bool FollowsAfterStepBack(const Chain& chain, const Chain& earlier) {
  return chain.follows == earlier.id && chain.StepsBack() < Seconds(0);
}

// Merges the last range before a restart into the first range after it, if no time is missing.
void JoinRanges(const Chain& chain, Range& range, std::vector<Range>& ranges) {
  const auto last = std::find_if(ranges.rbegin(), ranges.rend(),
                                 [&](const Range& each) { return each.chain == chain.follows; });
  if (last == ranges.rend() || !last->has_times || !range.has_times || last->to != range.from)
    return;
  range.base = last->base;
  range.first_revision = last->first_revision;
  range.from = last->from;
  range.gap = last->gap;
  ranges.erase(std::next(last).base());
}

// Explains why the chain has no range after the revision.
std::string DescribeEnd(const Chain& chain, const std::vector<Hole>& holes, std::int64_t revision) {
  const auto hole = std::ranges::find_if(
      holes, [&](const Hole& each) { return each.chain == chain.id && each.last > revision; });
  if (hole != holes.end()) return hole->Describe();
  return chain.quarantined.empty() ? chain.ended : "in quarantine: " + chain.quarantined;
}

}  // namespace

bool HaveAmbiguousTimes(const Chain& chain, const Period& period, const Chain& other_chain,
                        const Period& other) {
  // Chains at a destination may come from several hosts that were archiving concurrently.
  const bool is_same_clock = chain.id == other_chain.id ||
                             FollowsAfterStepBack(chain, other_chain) ||
                             FollowsAfterStepBack(other_chain, chain) ||
                             (!chain.is_fetched() && !other_chain.is_fetched());
  const bool is_same_state = chain.id == other_chain.id &&
                             period.first_revision == other.last_revision &&
                             period.last_revision == other.first_revision;
  return &period != &other && is_same_clock && !is_same_state && period.from < other.to &&
         other.from < period.to;
}

std::vector<Hole> FindHoles(const std::string& chain, std::span<const SegmentFile> files,
                            std::int64_t after, std::int64_t last,
                            const ConditionLookup& conditions) {
  std::vector<Hole> holes;
  for (const SegmentFile& file : files) {
    if (file.first > last || ConditionOf(file, conditions) == SegmentCondition::kDamaged) continue;
    if (file.first > after + 1) holes.push_back({chain, after + 1, file.first - 1});
    after = std::max(after, file.last);
  }
  if (after < last) holes.push_back({chain, after + 1, last});
  return holes;
}

std::optional<Hole> FindHoleAfter(const ArchiveReader& archive, const Era& era,
                                  std::int64_t revision) {
  std::optional<Hole> last;
  for (const Hole& hole : FindCoverage(archive, {}).holes) {
    // A chain without a record has an unknown timeline, so it may belong to this era.
    const Chain& chain = *archive.listing().Find(hole.chain);
    const bool may_be_same_era = chain.is_unreadable() || archive.eras().Of(chain) == era;
    if (may_be_same_era && hole.last > revision) last = hole;
  }
  return last;
}

std::vector<backup::Brief> SelectRelevant(const ArchiveReader& archive,
                                          const backup::Summary& summary) {
  struct Span {
    const Chain* chain = nullptr;
    std::int64_t first = 0;
    std::int64_t last = 0;
  };
  std::vector<Span> spans;
  for (const Chain& chain : archive.listing().chains) {
    spans.push_back({.chain = &chain,
                     .first = std::max(chain.lowest_base(), archive.DeletedUntil(chain)),
                     .last = std::max(archive.listing().NewestOf(chain), chain.covered_revision)});
  }
  return summary.Select([&](const backup::Brief& backup) {
    // After a restore, all older backups have higher revisions than the new chain.
    const auto matters = [&backup](const Span& span) {
      return backup.cluster_id == span.chain->cluster_id && backup.revision >= span.first &&
             (backup.revision <= span.last || backup.id >= span.chain->id);
    };
    return &backup == summary.backups.data() || !backup.holds.empty() ||
           std::ranges::any_of(spans, matters);
  });
}

Coverage FindCoverage(const ArchiveReader& archive, const std::vector<backup::Brief>& backups,
                      const ConditionLookup& conditions) {
  Coverage coverage;
  const ArchiveListing& listing = archive.listing();
  std::map<std::string, Run> last_runs;
  for (const Chain& chain : listing.chains) {
    if (const auto files = listing.SegmentsOf(chain); chain.is_unreadable() && !files.empty()) {
      coverage.holes.push_back({chain.id, files.front().first, files.back().last});
    }
    const std::int64_t after = std::max(chain.RecordedAfter(), archive.DeletedUntil(chain));
    const std::int64_t last = std::min(listing.NewestOf(chain), chain.usable_until());
    std::ranges::move(FindHoles(chain.id, listing.SegmentsOf(chain), after, last, conditions),
                      std::back_inserter(coverage.holes));
    const backup::Brief* inherited = FindInheritedBase(archive, chain, last_runs);
    const std::vector<Run> runs = FindRuns(archive, chain, backups, inherited, conditions);
    for (const Run& run : runs) {
      std::vector<Range> ranges = RangesOf(archive, chain, run);
      std::string gap =
          std::exchange(coverage.end_reason, DescribeEnd(chain, coverage.holes, run.last));
      if (inherited != nullptr && &run == &runs.front()) {
        JoinRanges(chain, ranges.front(), coverage.ranges);
      } else {
        ranges.front().gap = std::move(gap);
      }
      std::ranges::move(ranges, std::back_inserter(coverage.ranges));
      last_runs[chain.id] = run;
    }
    if (!runs.empty()) continue;
    coverage.end_reason += coverage.end_reason.empty() ? "" : "; ";
    coverage.end_reason += chain.quarantined.empty()
                               ? "there is no base backup for chain " + chain.id
                               : "in quarantine: " + chain.quarantined;
  }
  return coverage;
}

}  // namespace warden::archive
