#include "exporter/archive/branches.h"

#include <algorithm>
#include <iterator>
#include <set>

namespace warden::archive {
namespace {

// The record of an idle chain is uploaded every five minutes, and may take two more to arrive.
constexpr Seconds kRecordDelay{420};
constexpr Seconds kFirstBackupLead{60};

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

ArchiveListing TakeChains(ArchiveListing& listing, const std::set<std::string>& ids) {
  const auto has_chain = [&](const Chain& each) { return ids.contains(each.id); };
  const auto has_segment = [&](const SegmentFile& each) { return ids.contains(each.chain); };
  ArchiveListing taken;
  std::ranges::copy_if(listing.chains, std::back_inserter(taken.chains), has_chain);
  std::ranges::copy_if(listing.segments, std::back_inserter(taken.segments), has_segment);
  std::erase_if(listing.chains, has_chain);
  std::erase_if(listing.segments, has_segment);
  return taken;
}

}  // namespace

std::vector<CloneBranch> SplitOffBranches(ArchiveListing& listing,
                                          const Eras::SegmentReader& read) {
  std::vector<CloneBranch> branches;
  std::vector<std::set<std::string>> chains_by_branch;
  std::set<std::string> branch_chains;
  for (auto later = listing.chains.begin(); later != listing.chains.end(); ++later) {
    if (branch_chains.contains(later->id) || later->writer.empty()) continue;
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
             HasOtherHistory(listing, read, earlier, *later);
    });
    if (!is_branch) continue;
    branch_chains = std::move(others);
    branches.push_back({.from = later->begun(), .to = std::max(line.last_seen, later->begun())});
    chains_by_branch.push_back(std::move(line.chains));
  }
  for (std::size_t i = 0; i < branches.size(); ++i)
    branches[i].listing = TakeChains(listing, chains_by_branch[i]);
  return branches;
}

std::optional<std::size_t> FindLine(const ArchiveListing& trunk,
                                    const std::vector<CloneBranch>& branches,
                                    const backup::Brief& backup, const std::string& writer) {
  std::vector<WallTime> ends(branches.size() + 1, WallTime::min());  // of the lines that had begun
  for (std::size_t line = 0; line < ends.size(); ++line) {
    if (line > 0 && backup.created < branches[line - 1].from - kFirstBackupLead) continue;
    for (const Chain& chain : (line == 0 ? trunk : branches[line - 1].listing).chains) {
      if (chain.proven_by == backup.id || (!writer.empty() && chain.writer == writer)) return line;
      if (chain.cluster_id != backup.cluster_id) continue;
      ends[line] = std::max({ends[line], chain.covered, chain.begun()});
    }
  }
  // Earlier versions and `backup take` leave no such link, so only the time can rule out a line.
  const auto last = std::ranges::max_element(ends);
  const auto was_running = [&](WallTime end) { return end > backup.created - kRecordDelay; };
  if (std::ranges::count_if(ends, was_running) > 1) return std::nullopt;
  return static_cast<std::size_t>(last - ends.begin());
}

}  // namespace warden::archive
