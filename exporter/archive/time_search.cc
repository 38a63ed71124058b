#include "exporter/archive/time_search.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "exporter/archive/bases.h"
#include "exporter/archive/coverage.h"
#include "exporter/base/text.h"

namespace warden::archive {
namespace {

// Earlier versions marked every revision from before the start of a watch as late, so an
// interruption of up to this length is tolerated in their periods.
constexpr Seconds kLegacyOutageMax{5};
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

// The closest revisions found so far before and after the requested time.
struct Boundary {
  std::int64_t before = 0;
  WallTime before_time{};
  std::int64_t after = 0;  // 0: none was found
  WallTime after_time{};
  std::int64_t late_until = 0;  // the last of the late revisions that begin with `after`
  Status unreadable = {};
  // The revision of the first backup after the time.
  std::int64_t next_backup = std::numeric_limits<std::int64_t>::max();
};

// Returns the periods that contain the time, or else those that precede it, newest chain first.
std::vector<Candidate> FindCandidates(const ArchiveReader& archive, WallTime time,
                                      const std::optional<Era>& era) {
  const ArchiveListing& listing = archive.listing();
  std::vector<Candidate> found;
  for (auto chain = listing.chains.rbegin(); chain != listing.chains.rend(); ++chain) {
    if (era && archive.eras().Of(*chain) != era) continue;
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
      if (!one.contains ||
          !HaveAmbiguousTimes(*one.chain, *one.period, *other.chain, *other.period)) {
        continue;
      }
      return {
          Code::kFailedPrecondition,
          "this time occurred twice: " + describe(*one.period) + ", and " + describe(*other.period),
          "choose a revision with --at-revision"};
    }
  }
  return {};
}

// Narrows the boundary with the revisions in this segment.
void Narrow(const Segment& segment, std::int64_t highest, WallTime time, Boundary& boundary) {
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
}

// Guesses which segment contains the time, without opening any. It cannot start after the next
// backup, and merged segments have their times in an index. A wrong guess only costs another read.
std::size_t GuessSegment(const ArchiveReader& archive, const std::vector<const SegmentFile*>& files,
                         WallTime time, std::int64_t next_backup) {
  std::vector<std::size_t> likely;
  const bool has_local = std::ranges::any_of(files, &SegmentFile::is_here);
  for (std::size_t i = 0; i < files.size(); ++i) {
    const bool is_early = files[i]->first - 1 <= next_backup;
    if (is_early && (files[i]->is_here || !has_local)) likely.push_back(i);
  }
  if (likely.empty()) return files.size() / 2;
  std::size_t begin = 0;
  for (std::size_t end = likely.size(); end - begin > 1;) {
    const std::size_t middle = (begin + end) / 2;
    const std::optional<SegmentTimes> times = archive.GuessTimes(*files[likely[middle]]);
    if (!times) return likely[middle];
    (time < times->first ? end : begin) = middle;
  }
  return likely[begin];
}

Result<Boundary> Bisect(const ArchiveReader& archive, const Candidate& candidate, WallTime time,
                        Boundary boundary) {
  std::vector<const SegmentFile*> files;
  for (const SegmentFile& file : archive.listing().SegmentsOf(*candidate.chain)) {
    if (file.last > boundary.before && file.first <= candidate.highest()) files.push_back(&file);
  }
  int unreadable = 0;
  while (!files.empty() && boundary.after != boundary.before + 1) {
    const auto middle = files.begin() + static_cast<std::ptrdiff_t>(GuessSegment(
                                            archive, files, time, boundary.next_backup));
    const Result<Segment> segment = archive.Read(**middle);
    if (!segment.ok()) {
      // An unreadable segment matters only if it contains the time.
      const Code code = segment.error().code();
      const bool affects_only_segment = IsFaultOfFile(segment.error()) ||
                                        code == Code::kUnauthenticated ||
                                        code == Code::kFailedPrecondition;
      if (!affects_only_segment || ++unreadable == kUnreadableMax) return segment.error();
      boundary.unreadable = segment.error();
    } else {
      Narrow(*segment, candidate.highest(), time, boundary);
    }
    files.erase(middle);
    std::erase_if(files, [&](const SegmentFile* file) {
      return file->last <= boundary.before || (boundary.after > 0 && file->first >= boundary.after);
    });
  }
  return boundary;
}

// Returns a lower bound without reading a segment: the start of the period, or the last backup
// before the time.
Boundary FindLowest(const ArchiveReader& archive, const std::vector<backup::Brief>& backups,
                    const Candidate& candidate, WallTime time) {
  const Period& period = *candidate.period;
  Boundary lowest{.before = period.first_revision, .before_time = period.from};
  std::int64_t next_backup = lowest.next_backup;
  for (const backup::Brief* backup :
       BackupsOn(*candidate.chain, candidate.highest(), backups, archive.eras())) {
    if (backup->started > time) next_backup = std::min(next_backup, *backup->revision);
    if (*backup->revision < lowest.before || backup->created > time) continue;
    if (backup->created < period.from) continue;
    lowest = {.before = *backup->revision, .before_time = backup->created};
  }
  lowest.next_backup = next_backup;
  return lowest;
}

Result<std::int64_t> SearchPeriod(const ArchiveReader& archive,
                                  const std::vector<backup::Brief>& backups,
                                  const Candidate& candidate, WallTime time) {
  WARDEN_RETURN_IF_ERROR(archive.Admit(*candidate.chain));
  WARDEN_ASSIGN_OR_RETURN(
      const Boundary found,
      Bisect(archive, candidate, time, FindLowest(archive, backups, candidate, time)));
  if (found.before >= candidate.highest()) return found.before;
  if (found.after != found.before + 1) {
    WARDEN_RETURN_IF_ERROR(found.unreadable);
    return Status(Code::kNotFound, "the archive does not cover this time");
  }
  const Period& period = *candidate.period;
  const bool is_certain =
      found.late_until == 0 || (candidate.contains && !period.is_inexact) ||
      (period.is_inexact && found.after_time - found.before_time <= kLegacyOutageMax);
  if (is_certain) return found.before;
  const bool has_next = !candidate.contains && candidate.next != nullptr;
  return Status(Code::kFailedPrecondition,
                "archiving was interrupted between " +
                    FormatTime(candidate.contains ? found.before_time
                                                  : std::max(found.before_time, period.to)) +
                    " and " + FormatTime(found.after_time) +
                    ", so this time could be any of the revisions " + std::to_string(found.before) +
                    " to " + std::to_string(has_next ? candidate.highest() : found.late_until),
                "choose one of them with --at-revision");
}

}  // namespace

Result<RevisionAt> FindRevisionAt(const ArchiveReader& archive,
                                  const std::vector<backup::Brief>& backups, WallTime time,
                                  const std::optional<Era>& era) {
  const std::vector<Candidate> candidates = FindCandidates(archive, time, era);
  WARDEN_RETURN_IF_ERROR(CheckUnambiguous(candidates));
  Status failure(Code::kNotFound, "the archive does not cover this time");
  for (const Candidate& candidate : candidates) {
    const Chain& chain = *candidate.chain;
    Result<std::int64_t> revision = SearchPeriod(archive, backups, candidate, time);
    if (revision.ok() && *revision > chain.usable_until()) {
      revision = Status(Code::kFailedPrecondition,
                        "the archive for this time is in quarantine: " + chain.quarantined);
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
