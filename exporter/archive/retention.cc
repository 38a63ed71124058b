#include "exporter/archive/retention.h"

#include <algorithm>
#include <optional>
#include <span>

#include "exporter/archive/bases.h"

namespace warden::archive {
namespace {

// The start of the time that must remain restorable.
struct Cutoff {
  const Chain* chain = nullptr;
  const Period* period = nullptr;
  WallTime time{};
};

// Counts `keep_within` backwards through the periods. With 24 hours to keep, and 10 recorded since
// a week-long outage, the cutoff is 14 hours before that outage. Returns nullopt if the archive is
// shorter.
std::optional<Cutoff> FindCutoff(const ArchiveListing& archive, Nanoseconds keep_within) {
  for (auto chain = archive.chains.rbegin(); chain != archive.chains.rend(); ++chain) {
    if (chain->is_fetched()) continue;
    for (auto period = chain->periods.rbegin(); period != chain->periods.rend(); ++period) {
      const Nanoseconds length = period->to - period->from;
      if (length >= keep_within) return Cutoff{&*chain, &*period, period->to - keep_within};
      keep_within -= std::max(length, Nanoseconds(0));
    }
  }
  return std::nullopt;
}

// Whether the archive has a pin on the backup that is still active at `until`.
bool IsPinnedAsBase(const backup::Brief& backup, WallTime until) {
  return std::ranges::any_of(backup.holds, [&](const backup::Hold& pin) {
    return pin.kind == backup::PinKind::kArchiveBase && pin.IsActive(until);
  });
}

void PlanPins(std::span<const backup::Brief* const> backups, Seconds keep_within, WallTime now,
              KeepPlan& plan) {
  const backup::Brief* last_pinned = nullptr;
  for (const backup::Brief* backup : backups) {
    const bool is_needed = last_pinned == nullptr || HasArchiveHold(*backup) ||
                           backup->created - last_pinned->created >= keep_within / 4;
    if (!is_needed) continue;
    // A pin that expires soon is renewed.
    if (!IsPinnedAsBase(*backup, now + keep_within)) plan.hold.push_back(backup->id);
    last_pinned = backup;
  }
}

// Counts the bases that are older than the one needed to restore the cutoff time.
std::size_t CountOldBases(const std::vector<const backup::Brief*>& bases, const Cutoff& cutoff) {
  std::size_t old = 0;
  for (std::size_t i = 0; i < bases.size(); ++i) {
    const std::optional<WallTime> from = FirstTimeAfter(*bases[i], *cutoff.period);
    if (from && *from <= cutoff.time) old = i;
  }
  return old;
}

// The oldest chain that is needed to restore `chain` from its beginning. After a restart, a chain
// without a base of its own relies on that of a chain before it.
const Chain* FindChainWithBase(const Chain& chain, const std::vector<backup::Brief>& backups,
                               const ArchiveListing& archive, const Eras& eras) {
  const auto has_base = [&](const Chain* each) {
    return !BackupsOn(*each, archive.NewestOf(*each), backups, eras).empty();
  };
  if (has_base(&chain)) return &chain;
  const std::vector<const Chain*> earlier = archive.ListFollowed(chain);
  const auto found = std::ranges::find_if(earlier, has_base);
  return found == earlier.end() ? &chain : *found;
}

}  // namespace

bool HasArchiveHold(const backup::Brief& backup) {
  return IsPinnedAsBase(backup, WallTime::min());
}

bool MayRequestBase(const std::vector<backup::Brief>& backups, bool is_restorable,
                    Seconds keep_within, WallTime now) {
  constexpr int kRestartBasesMax = 3;
  constexpr int kGapBasesMax = 12;
  const Seconds period = std::min<Seconds>(keep_within / 4, std::chrono::hours(6));
  const auto recent = std::ranges::count_if(backups, [&](const backup::Brief& backup) {
    return HasArchiveHold(backup) && !backup.IsFromFuture(now) && now - backup.created < period;
  });
  return recent < (is_restorable ? kRestartBasesMax : kGapBasesMax);
}

KeepPlan PlanKeeping(const std::vector<backup::Brief>& backups, const ArchiveListing& archive,
                     const Eras& eras, Seconds keep_within, WallTime now) {
  KeepPlan plan;
  const std::optional<Cutoff> cutoff = FindCutoff(archive, keep_within);
  const Chain* first = cutoff ? FindChainWithBase(*cutoff->chain, backups, archive, eras) : nullptr;
  std::vector<std::string> needed;
  for (const Chain& chain : archive.chains) {
    const auto bases = BackupsOn(chain, archive.NewestOf(chain), backups, eras);
    const std::span<const SegmentFile> segments = archive.SegmentsOf(chain);
    const bool is_old = chain.is_fetched() ? chain.ended_at < now - keep_within
                                           : cutoff && !chain.is_open() && &chain < first;
    std::size_t old = is_old ? bases.size() : 0;
    if (is_old) {
      plan.old_chains.push_back(chain);
      plan.old_segments.insert(plan.old_segments.end(), segments.begin(), segments.end());
    } else if (cutoff && cutoff->chain == &chain && !bases.empty()) {
      old = CountOldBases(bases, *cutoff);
      // The recorder resumes from the newest complete segment, so that one is kept.
      const SegmentFile* newest = archive.NewestCompleteOf(chain);
      for (const SegmentFile& segment : segments) {
        if (!segment.is_open && &segment != newest && segment.last <= *bases[old]->revision) {
          plan.old_segments.push_back(segment);
        }
      }
    }
    for (std::size_t i = 0; i < bases.size(); ++i) {
      if (i >= old) needed.push_back(bases[i]->id);
      if (i < old && IsPinnedAsBase(*bases[i], now)) plan.release.push_back(bases[i]->id);
    }
    if (chain.usable_until() > 0) PlanPins(std::span(bases).subspan(old), keep_within, now, plan);
  }
  // Two chains can begin with the same backup.
  std::erase_if(plan.release,
                [&](const std::string& id) { return std::ranges::count(needed, id); });
  return plan;
}

}  // namespace warden::archive
