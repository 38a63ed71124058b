#include "exporter/archive/window.h"

#include <algorithm>
#include <limits>
#include <map>
#include <set>

#include "exporter/archive/bases.h"

namespace warden::archive {
namespace {

constexpr std::int64_t kAnyRevision = std::numeric_limits<std::int64_t>::max();

class CutPlanner {
 public:
  CutPlanner(const std::vector<backup::Brief>& backups, const ArchiveListing& archive,
             const Eras& eras, const std::vector<backup::Brief>& keep_from)
      : backups_(backups), archive_(archive), eras_(eras) {
    for (const Chain& chain : archive_.chains) {
      protected_bases_[chain.id] = FindProtectedBase(chain, keep_from);
    }
  }

  std::vector<WindowCut> Plan() && {
    for (const Chain& chain : archive_.chains) {
      if (chain.is_fetched()) continue;
      const auto bases = BasesOf(chain);
      for (const backup::Brief* base : bases) {
        if (*base->revision > LimitOf(chain)) break;
        if (HasArchiveHold(*base) || base == bases.back() ||
            base == protected_bases_.at(chain.id)) {
          AddCut(chain, *base);
        }
      }
    }
    AddLastCut();
    return std::move(cuts_);
  }

 private:
  std::vector<const backup::Brief*> BasesOf(const Chain& chain) const {
    return BackupsOn(chain, archive_.NewestOf(chain), backups_, eras_);
  }

  // The base after which the chain must stay. It may be newer than an archive that has stopped.
  // nullptr: the chain has none, so nothing can be restored from it.
  const backup::Brief* FindProtectedBase(const Chain& chain,
                                         const std::vector<backup::Brief>& keep_from) const {
    // After a restart, a chain continues from the base of one before it.
    std::vector<const backup::Brief*> bases = BackupsOn(chain, kAnyRevision, backups_, eras_);
    for (const Chain* earlier : archive_.ListFollowed(chain)) {
      const auto more = BackupsOn(*earlier, chain.lowest_base(), backups_, eras_);
      bases.insert(bases.begin(), more.begin(), more.end());
    }
    if (bases.empty()) return nullptr;
    std::int64_t limit = kAnyRevision;
    for (const backup::Brief& each : keep_from) {
      if (eras_.At(each.cluster_id, each.created) == eras_.Of(chain) &&
          each.revision >= bases.front()->revision) {
        limit = std::min(limit, each.revision.value_or(0));
      }
    }
    std::erase_if(bases, [&](const backup::Brief* base) { return base->revision > limit; });
    return bases.back();
  }

  std::int64_t LimitOf(const Chain& chain) const {
    const backup::Brief* base = protected_bases_.at(chain.id);
    return base == nullptr ? kAnyRevision : base->revision.value_or(0);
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

  std::int64_t DropUnprotected(const Chain& chain, WindowCut& cut) {
    const bool is_whole = !chain.is_open() && &chain != &archive_.chains.back() &&
                          archive_.NewestOf(chain) <= LimitOf(chain);
    return DropSegments(chain, LimitOf(chain), is_whole, cut);
  }

  void AddCut(const Chain& at, const backup::Brief& base) {
    WindowCut cut{.summary = {.base = base.id}, .plan = {}};
    cut.plan.hold = {base.id};
    std::set<std::string> unneeded;
    std::set<std::string> needed = {base.id};  // two chains can share a base
    for (const Chain& chain : archive_.chains) {
      std::int64_t dropped = 0;
      if (&chain == &at) {
        dropped = DropSegments(chain, base.revision.value_or(0), false, cut);
      } else if (&chain < &at && !chain.is_fetched() && !chain.is_open()) {
        dropped = DropUnprotected(chain, cut);
      }
      for (const backup::Brief* each : BasesOf(chain)) {
        (each->revision < dropped ? unneeded : needed).insert(each->id);
      }
    }
    if (cut.plan.old_segments.empty() && cut.plan.old_chains.empty()) return;
    std::ranges::set_difference(unneeded, needed, std::back_inserter(cut.plan.release));
    cut.summary.released = cut.plan.release;
    cuts_.push_back(std::move(cut));
  }

  // A quiet or stopped archive has no more segments to drop, and its pins would block backups.
  void AddLastCut() {
    WindowCut cut;
    std::set<std::string> needed;
    for (const Chain& chain : archive_.chains) {
      if (chain.is_fetched()) {
        for (const backup::Brief* each : BasesOf(chain)) needed.insert(each->id);
        continue;
      }
      DropUnprotected(chain, cut);
      const backup::Brief* base = protected_bases_.at(chain.id);
      if (base == nullptr || base->revision > archive_.NewestOf(chain)) continue;
      if (needed.insert(base->id).second) cut.plan.hold.push_back(base->id);
    }
    std::set<std::string> pinned;  // after the earlier cuts
    for (const backup::Brief& each : backups_) {
      if (HasArchiveHold(each)) pinned.insert(each.id);
    }
    for (const WindowCut& earlier : cuts_) {
      pinned.insert(earlier.summary.base);
      for (const std::string& id : earlier.plan.release) pinned.erase(id);
    }
    std::ranges::set_difference(pinned, needed, std::back_inserter(cut.plan.release));
    cut.summary.released = cut.plan.release;
    if (cut.summary.bytes > 0 || !cut.plan.release.empty()) cuts_.push_back(std::move(cut));
  }

  const std::vector<backup::Brief>& backups_;
  const ArchiveListing& archive_;
  const Eras& eras_;
  std::map<std::string, const backup::Brief*> protected_bases_;  // by chain
  std::set<std::string> dropped_;                                // segments and chains
  std::vector<WindowCut> cuts_;
};

}  // namespace

std::vector<WindowCut> PlanCuts(const std::vector<backup::Brief>& backups,
                                const ArchiveListing& archive, const Eras& eras,
                                const std::vector<backup::Brief>& keep_from) {
  return CutPlanner(backups, archive, eras, keep_from).Plan();
}

}  // namespace warden::archive
