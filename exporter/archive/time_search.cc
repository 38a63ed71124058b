#include "exporter/archive/time_search.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "exporter/archive/bases.h"
#include "exporter/archive/coverage.h"
#include "exporter/base/text.h"

namespace warden::archive {
namespace {

// Earlier versions marked every revision as late that was written before a watch began.
constexpr Seconds kLegacyAwayMax{5};
constexpr int kUnreadableMax = 20;

// A period that contains the time, or the last period of a chain before the time.
struct Candidate {
  const Chain* chain = nullptr;
  const Period* period = nullptr;
  const Period* next = nullptr;
  bool contains = false;

  // The cluster had this revision or an earlier one at the time.
  std::int64_t highest() const {
    if (contains) return period->last_revision;
    return next == nullptr ? std::numeric_limits<std::int64_t>::max() : next->first_revision;
  }
};

// The revisions on both sides of the time, as far as they were found.
struct Boundary {
  std::int64_t before = 0;
  WallTime before_time{};
  std::int64_t after = 0;  // 0: none was found
  WallTime after_time{};
  std::int64_t late_until = 0;  // the last of the late revisions that begin with `after`
  Status unreadable = {};
};

// The candidates that contain the time, or else those that precede it; the newest chain first.
std::vector<Candidate> FindCandidates(const ArchiveListing& listing, WallTime time) {
  std::vector<Candidate> found;
  for (auto chain = listing.chains.rbegin(); chain != listing.chains.rend(); ++chain) {
    for (std::size_t i = 0; i < chain->periods.size(); ++i) {
      const Period& period = chain->periods[i];
      const Period* next = i + 1 < chain->periods.size() ? &chain->periods[i + 1] : nullptr;
      const bool precedes =
          period.to < time && (next == nullptr || (time < next->from && next->clock_step == 0));
      if (period.Contains(time) || precedes) found.push_back({&*chain, &period, next, !precedes});
    }
  }
  if (std::ranges::any_of(found, &Candidate::contains)) {
    std::erase_if(found, [](const Candidate& each) { return !each.contains; });
  }
  return found;
}

Status CheckUnambiguous(const std::vector<Candidate>& candidates) {
  const auto describe = [](const Period& period) {
    return "between revision " + std::to_string(period.first_revision) + " and revision " +
           std::to_string(period.last_revision);
  };
  for (const Candidate& one : candidates) {
    for (const Candidate& other : candidates) {
      if (!one.contains || !HaveSameTimes(*one.chain, *one.period, *other.chain, *other.period)) {
        continue;
      }
      return {Code::kFailedPrecondition,
              "the clock has shown this time twice: " + describe(*one.period) + ", and " +
                  describe(*other.period) + "; choose a revision with --at-revision"};
    }
  }
  return {};
}

// Returns whether the segment has a revision after the time.
bool Narrow(const Segment& segment, std::int64_t highest, WallTime time, Boundary& boundary) {
  bool has_later = false;
  segment.ForEach([&](const ArchivedRevision& each) {
    if (each.revision > highest) return false;
    if (each.revision <= boundary.before) return true;
    if (!has_later && each.time <= time) {
      boundary.before = each.revision;
      boundary.before_time = each.time;
      return true;
    }
    if (!std::exchange(has_later, true)) {
      boundary.after = each.revision;
      boundary.after_time = each.time;
      boundary.late_until = 0;
    }
    if (each.is_late) boundary.late_until = each.revision;
    return each.is_late;
  });
  return has_later;
}

Result<Boundary> Bisect(const ArchiveReader& archive, const Candidate& candidate, WallTime time,
                        Boundary boundary) {
  std::vector<const SegmentFile*> files;
  for (const SegmentFile& file : archive.listing().SegmentsOf(*candidate.chain)) {
    if (file.last > boundary.before && file.first <= candidate.highest()) files.push_back(&file);
  }
  int unreadable = 0;
  while (!files.empty() && boundary.after != boundary.before + 1) {
    const auto middle = files.begin() + std::ssize(files) / 2;
    const Result<Segment> segment = archive.Read(**middle);
    if (!segment.ok()) {
      // A bad segment matters only if it has the time.
      const Code code = segment.error().code();
      const bool is_local = IsFaultOfFile(segment.error()) || code == Code::kUnauthenticated ||
                            code == Code::kFailedPrecondition;
      if (!is_local || ++unreadable == kUnreadableMax) return segment.error();
      boundary.unreadable = segment.error();
      files.erase(middle);
    } else if (Narrow(*segment, candidate.highest(), time, boundary)) {
      files.erase(middle, files.end());
    } else {
      files.erase(files.begin(), middle + 1);
    }
  }
  return boundary;
}

// Needs no segment: takes the begin of the period, or a backup before the time.
Boundary FindLowest(const ArchiveReader& archive, const std::vector<backup::Manifest>& backups,
                    const Candidate& candidate, WallTime time) {
  const Period& period = *candidate.period;
  Boundary lowest{.before = period.first_revision, .before_time = period.from};
  for (const backup::Manifest* backup :
       BackupsOn(*candidate.chain, candidate.highest(), backups, archive.eras())) {
    if (*backup->revision < lowest.before || backup->created > time) continue;
    if (backup->created < period.from) continue;
    lowest = {.before = *backup->revision, .before_time = backup->created};
  }
  return lowest;
}

Result<std::int64_t> SearchPeriod(const ArchiveReader& archive,
                                  const std::vector<backup::Manifest>& backups,
                                  const Candidate& candidate, WallTime time) {
  WARDEN_RETURN_IF_ERROR(archive.Admit(*candidate.chain));
  WARDEN_ASSIGN_OR_RETURN(
      const Boundary found,
      Bisect(archive, candidate, time, FindLowest(archive, backups, candidate, time)));
  if (found.before >= candidate.highest()) return found.before;
  if (found.after != found.before + 1) {
    WARDEN_RETURN_IF_ERROR(found.unreadable);
    return Status(Code::kNotFound, "the archive does not have the changes of this time");
  }
  const Period& period = *candidate.period;
  const bool is_certain =
      found.late_until == 0 || (candidate.contains && !period.is_inexact) ||
      (period.is_inexact && found.after_time - found.before_time <= kLegacyAwayMax);
  if (is_certain) return found.before;
  const bool has_next = !candidate.contains && candidate.next != nullptr;
  return Status(Code::kFailedPrecondition,
                "the archive did not follow the cluster between " +
                    FormatTime(candidate.contains ? found.before_time
                                                  : std::max(found.before_time, period.to)) +
                    " and " + FormatTime(found.after_time) +
                    ", so the state of this time is one of the revisions " +
                    std::to_string(found.before) + " to " +
                    std::to_string(has_next ? candidate.highest() : found.late_until) +
                    "; choose one of them with --at-revision");
}

}  // namespace

Result<RevisionAt> FindRevisionAt(const ArchiveReader& archive,
                                  const std::vector<backup::Manifest>& backups, WallTime time) {
  const std::vector<Candidate> candidates = FindCandidates(archive.listing(), time);
  WARDEN_RETURN_IF_ERROR(CheckUnambiguous(candidates));
  Status failure(Code::kNotFound, "the archive does not have the changes of this time");
  for (const Candidate& candidate : candidates) {
    const Chain& chain = *candidate.chain;
    Result<std::int64_t> revision = SearchPeriod(archive, backups, candidate, time);
    if (revision.ok() && *revision > chain.usable_until()) {
      revision = Status(Code::kFailedPrecondition,
                        "the changes of this time are in quarantine: " + chain.quarantined);
    }
    if (!revision.ok()) {
      if (failure.code() == Code::kNotFound) failure = revision.error();
      continue;
    }
    RevisionAt found{.era = archive.eras().Of(chain), .revision = *revision};
    for (const Period& period : chain.periods) {
      if (&period > candidate.period) found.later_clock_steps += period.clock_step;
    }
    return found;
  }
  return failure;
}

}  // namespace warden::archive
