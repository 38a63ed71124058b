#include "exporter/archive/branches.h"

#include <algorithm>

namespace warden::archive {
namespace {

// Two concurrent writers upload their records at different times, up to this far apart.
constexpr Seconds kRecordDelay{120};
constexpr Seconds kFirstBackupLead{60};
constexpr Seconds kOverlapMin{5};

// A chain and all of its successors.
struct ChainLine {
  std::set<std::string> chains;
  WallTime last_seen{};
  bool is_abandoned = false;
};

ChainLine FollowLine(const ArchiveListing& listing, const Chain& first,
                     const std::set<std::string>& excluded) {
  ChainLine line{.chains = {first.id}};
  std::set<std::string> writers;
  for (const Chain& chain : listing.chains) {
    const bool continues =
        &chain == &first || line.chains.contains(chain.follows) || writers.contains(chain.writer);
    if (!continues || excluded.contains(chain.id)) continue;
    line.chains.insert(chain.id);
    if (!chain.writer.empty()) writers.insert(chain.writer);
    line.last_seen = std::max(line.last_seen, chain.covered);
    line.is_abandoned = line.is_abandoned || chain.is_abandoned;
  }
  return line;
}

}  // namespace

bool CloneBranch::MayHave(const backup::Brief& backup) const {
  return backup.cluster_id == cluster_id && backup.revision > shared_revision &&
         backup.created > from - kFirstBackupLead && backup.created < to + kRecordDelay;
}

std::vector<CloneBranch> FindCloneBranches(const ArchiveListing& listing,
                                           const std::set<std::string>& own,
                                           const Eras::SegmentReader& read) {
  std::vector<CloneBranch> branches;
  std::set<std::string> branch_chains;
  for (auto later = listing.chains.begin(); later != listing.chains.end(); ++later) {
    if (own.contains(later->id) || branch_chains.contains(later->id) || later->writer.empty())
      continue;
    ChainLine line = FollowLine(listing, *later, branch_chains);
    std::set<std::string> others = branch_chains;
    others.insert(line.chains.begin(), line.chains.end());
    const bool is_branch = std::any_of(listing.chains.begin(), later, [&](const Chain& earlier) {
      if (earlier.cluster_id != later->cluster_id || others.contains(earlier.id)) return false;
      const ChainLine original = FollowLine(listing, earlier, others);
      // A host that was rolled back also continues the earlier chain, but never concurrently.
      const auto ran_alongside = [&](const Chain& chain) {
        return original.chains.contains(chain.id) &&
               mvcc::RanDuring(chain.lifetime(), {later->begun(), line.last_seen}, kOverlapMin);
      };
      return !original.is_abandoned && std::ranges::any_of(listing.chains, ran_alongside) &&
             original.last_seen + kRecordDelay > line.last_seen &&
             HasOtherHistory(listing, read, earlier, *later);
    });
    if (!is_branch) continue;
    branch_chains = std::move(others);
    branches.push_back({.cluster_id = later->cluster_id,
                        .shared_revision = later->follows.empty() ? 0 : later->lowest_base(),
                        .from = later->begun(),
                        .to = std::max(line.last_seen, later->begun()),
                        .chains = std::move(line.chains)});
  }
  return branches;
}

}  // namespace warden::archive
