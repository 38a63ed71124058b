#include "exporter/archive/window.h"

#include <algorithm>
#include <limits>
#include <set>

#include "exporter/archive/bases.h"

namespace warden::archive {
namespace {

constexpr std::int64_t kAnyRevision = std::numeric_limits<std::int64_t>::max();

class CutPlanner {
 public:
  CutPlanner(const std::vector<backup::Brief>& backups, const ArchiveListing& archive,
             const Eras& eras)
      : backups_(backups), archive_(archive), eras_(eras) {}

  std::vector<WindowCut> Plan() && {
    const Chain* last = nullptr;
    for (const Chain& chain : archive_.chains) {
      if (chain.is_fetched()) continue;
      last = &chain;
      const auto bases = BasesOf(chain);
      for (const backup::Brief* base : bases) {
        if (HasArchiveHold(*base) || base == bases.back()) AddCut(chain, base);
      }
    }
    if (last != nullptr) AddCut(*last, nullptr);
    return std::move(cuts_);
  }

 private:
  std::vector<const backup::Brief*> BasesOf(const Chain& chain) const {
    return BackupsOn(chain, archive_.NewestOf(chain), backups_, eras_);
  }

  // Returns the newest revision of the chain that is gone after this cut.
  std::int64_t DropSegments(const Chain& chain, std::int64_t until, bool is_whole, WindowCut& cut) {
    std::int64_t dropped = 0;
    const SegmentFile* resumed_from = archive_.NewestCompleteOf(chain);
    for (const SegmentFile& segment : archive_.SegmentsOf(chain)) {
      const bool stays = segment.is_open || &segment == resumed_from || segment.last > until;
      if (stays && !is_whole) continue;
      dropped = std::max(dropped, segment.last);
      if (!dropped_.insert(segment.name).second) continue;
      cut.plan.old_segments.push_back(segment);
      cut.summary.bytes += segment.size_bytes;
    }
    if (is_whole && dropped_.insert(chain.id).second) cut.plan.old_chains.push_back(chain);
    return is_whole ? kAnyRevision : dropped;
  }

  void AddCut(const Chain& at, const backup::Brief* base) {
    WindowCut cut;
    std::set<std::string> unneeded;
    std::set<std::string> needed;  // two chains can share a base
    for (const Chain& chain : archive_.chains) {
      std::int64_t dropped = 0;
      if (&chain == &at) {
        dropped = DropSegments(chain, base != nullptr ? *base->revision : kAnyRevision, false, cut);
      } else if (&chain < &at && !chain.is_fetched() && !chain.is_open()) {
        dropped = DropSegments(chain, kAnyRevision, true, cut);
      }
      for (const backup::Brief* each : BasesOf(chain)) {
        const bool is_given_up = base == nullptr && !chain.is_fetched();
        (*each->revision < dropped || is_given_up ? unneeded : needed).insert(each->id);
      }
    }
    // The last cut releases every base. An archive that has stopped for lack of space has no more
    // segments to drop, and its pins would block the next backup forever.
    bool releases_pin = false;
    for (const backup::Brief& each : backups_) {
      if (base != nullptr || !HasArchiveHold(each) || needed.contains(each.id)) continue;
      unneeded.insert(each.id);
      releases_pin = true;
    }
    const bool is_needed = releases_pin || (base == nullptr && !cuts_.empty());
    if (cut.plan.old_segments.empty() && cut.plan.old_chains.empty() && !is_needed) return;
    std::ranges::set_difference(unneeded, needed, std::back_inserter(cut.plan.release));
    cut.summary.released = cut.plan.release;
    if (base != nullptr) {
      cut.summary.base = base->id;
      cut.plan.hold = {base->id};
    } else {
      // An archive that has stopped can be older than the newest backup.
      const auto later = BackupsOn(at, kAnyRevision, backups_, eras_);
      cut.summary.drops_unsaved_changes =
          later.empty() || *later.back()->revision < archive_.NewestOf(at);
    }
    cuts_.push_back(std::move(cut));
  }

  const std::vector<backup::Brief>& backups_;
  const ArchiveListing& archive_;
  const Eras& eras_;
  std::set<std::string> dropped_;  // segments and chains
  std::vector<WindowCut> cuts_;
};

}  // namespace

std::vector<WindowCut> PlanCuts(const std::vector<backup::Brief>& backups,
                                const ArchiveListing& archive, const Eras& eras) {
  return CutPlanner(backups, archive, eras).Plan();
}

}  // namespace warden::archive
