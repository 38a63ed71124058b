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
             const Eras& eras, const std::vector<backup::Brief>& keep_from)
      : backups_(backups), archive_(archive), eras_(eras), keep_from_(keep_from) {}

  std::vector<WindowCut> Plan() && {
    for (const backup::Brief& each : backups_) {
      if (HasArchiveHold(each)) pinned_.insert(each.id);
    }
    for (const Chain& chain : archive_.chains) {
      if (chain.is_fetched()) continue;
      const backup::Brief* last = FindProtectedBase(chain);
      const auto bases = BackupsOn(chain, archive_.NewestOf(chain), backups_, eras_);
      for (const backup::Brief* base : bases) {
        if (HasArchiveHold(*base) || base == bases.back() || base == last) AddCut(chain, base);
        if (base == last) break;
      }
    }
    if (!archive_.chains.empty()) AddCut(archive_.chains.back(), nullptr);
    return std::move(cuts_);
  }

 private:
  // The base after which the chain must stay. It may be newer than an archive that has stopped.
  // nullptr: the chain has none, so nothing can be restored from it.
  const backup::Brief* FindProtectedBase(const Chain& chain) const {
    // After a restart, a chain continues from the base of one before it.
    std::vector<const backup::Brief*> bases = BackupsOn(chain, kAnyRevision, backups_, eras_);
    for (const Chain* earlier : archive_.ListFollowed(chain)) {
      const auto more = BackupsOn(*earlier, chain.lowest_base(), backups_, eras_);
      bases.insert(bases.begin(), more.begin(), more.end());
    }
    if (bases.empty()) return nullptr;
    // A chain that has fallen behind cannot claim a backup as its base, but adds nothing to it.
    for (const backup::Brief& each : backups_) {
      const bool is_later = each.cluster_id == chain.cluster_id && CanBeBase(each) &&
                            each.created > bases.back()->created &&
                            (chain.is_open() || each.created <= chain.ended_at);
      if (is_later && each.revision >= archive_.NewestOf(chain)) bases.push_back(&each);
    }
    for (const backup::Brief& each : keep_from_) {
      if (eras_.OfBackup(each) != eras_.Of(chain)) continue;
      if (each.revision < bases.front()->revision) continue;
      std::erase_if(bases, [&](const auto* base) { return base->revision > each.revision; });
    }
    return bases.back();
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

  // Without a `base`, the cut also unpins the bases whose segments must stay or are gone. A quiet
  // or stopped archive has nothing more to drop, and its pins would block backups.
  void AddCut(const Chain& at, const backup::Brief* base) {
    WindowCut cut;
    std::set<std::string> needed;  // two chains can share a base
    for (const Chain& chain : archive_.chains) {
      const bool is_cut = &chain <= &at && !chain.is_fetched();
      const backup::Brief* from =
          &chain == &at && base != nullptr ? base : FindProtectedBase(chain);
      const std::int64_t until = from != nullptr ? from->revision.value_or(0) : kAnyRevision;
      const std::int64_t newest = archive_.NewestOf(chain);
      const bool is_whole = &chain != &at && !chain.is_open() && newest <= until;
      const std::int64_t dropped = is_cut ? DropSegments(chain, until, is_whole, cut) : 0;
      // A chain that ends at its base adds nothing to that backup.
      if (is_cut && !is_whole && from != nullptr && (from == base || until < newest)) {
        if (needed.insert(from->id).second) cut.plan.hold.push_back(from->id);
      }
      if (is_cut && base == nullptr) continue;
      for (const backup::Brief* each : BackupsOn(chain, newest, backups_, eras_)) {
        if (each->revision >= dropped) needed.insert(each->id);
      }
    }
    std::ranges::set_difference(pinned_, needed, std::back_inserter(cut.plan.release));
    const bool drops = !cut.plan.old_segments.empty() || !cut.plan.old_chains.empty();
    if (!drops && (base != nullptr || cut.plan.release.empty())) return;
    for (const std::string& id : cut.plan.release) pinned_.erase(id);
    pinned_.insert(cut.plan.hold.begin(), cut.plan.hold.end());
    cut.summary.base = base != nullptr ? base->id : "";
    cut.summary.released = cut.plan.release;
    cuts_.push_back(std::move(cut));
  }

  const std::vector<backup::Brief>& backups_;
  const ArchiveListing& archive_;
  const Eras& eras_;
  const std::vector<backup::Brief>& keep_from_;
  std::set<std::string> pinned_;   // the bases, after the cuts so far
  std::set<std::string> dropped_;  // segments and chains
  std::vector<WindowCut> cuts_;
};

}  // namespace

std::vector<WindowCut> PlanCuts(const std::vector<backup::Brief>& backups,
                                const ArchiveListing& archive, const Eras& eras,
                                const std::vector<backup::Brief>& keep_from) {
  return CutPlanner(backups, archive, eras, keep_from).Plan();
}

}  // namespace warden::archive
