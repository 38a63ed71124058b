#include "exporter/salvage/key_pages.h"

#include <algorithm>
#include <utility>

#include "exporter/bbolt/leaf_scan.h"

namespace warden::salvage {
namespace {

// Stale pages can form cycles, so both the depth and the total work are bounded.
constexpr int kKeyTreeDepthMax = 8;
constexpr std::size_t kVisitsPerPage = 256;

}  // namespace

Result<KeyPages> KeyPages::Scan(const bbolt::Database& database, const Env& env) {
  KeyPages pages;
  const auto add = [&](const bbolt::Node& node, bbolt::PageId id) {
    node.is_leaf() ? pages.AddLeaf(node, id) : pages.AddBranch(node, id);
  };
  WARDEN_RETURN_IF_ERROR(
      bbolt::ScanNodes(database, add, env.stop, env.progress.Measure("finding intact records")));
  return pages;
}

void KeyPages::AddLeaf(const bbolt::Node& leaf, bbolt::PageId id) {
  for (std::uint32_t i = 0; i < leaf.count(); ++i) {
    mvcc::Record record;
    if (!mvcc::ParseRecord(leaf[i].key, leaf[i].value, record).ok()) return;
    if (i == 0) pages_[id].first = record.revision;
    pages_[id].last = record.revision;
    newest_revision_ = std::max(newest_revision_, record.revision.main);
  }
}

void KeyPages::AddBranch(const bbolt::Node& branch, bbolt::PageId id) {
  std::vector<Child> children;
  for (std::uint32_t i = 0; i < branch.count(); ++i) {
    const auto first = mvcc::ParseRevision(branch[i].key.substr(0, mvcc::kRevisionBytes));
    if (!first.ok()) return;
    children.push_back({*first, branch[i].child});
  }
  for (std::size_t i = 1; i < children.size(); ++i) inner_keys_.insert(children[i].first);
  Page& page = pages_[id];
  page.first = children.front().first;
  page.last = children.back().first;
  page.children = std::move(children);
  branches_.emplace(page.first, id);
  newest_revision_ = std::max(newest_revision_, page.last.main);
}

std::set<bbolt::PageId> KeyPages::ListBranches() const {
  std::set<bbolt::PageId> ids;
  for (const auto& [first, id] : branches_) ids.insert(id);
  return ids;
}

LeafRun KeyPages::Descend(const Child& start, int depth, std::size_t& budget) const {
  LeafRun run;
  if (budget == 0 || depth > kKeyTreeDepthMax) return run;
  --budget;
  const auto found = pages_.find(start.page);
  if (found == pages_.end() || found->second.first != start.first) return run;
  const Page& page = found->second;
  if (page.children.empty()) return {{start.page}, page.last, /*is_whole=*/true};

  for (const Child& child : page.children) {
    if (child.first <= run.last) return run;
    // A copy of the first child starts at the same revision as this page, so the caller tries it.
    const LeafRun below = run.leaves.empty() ? Descend(child, depth + 1, budget)
                                             : DescendOrSubstitute(child, depth + 1, budget);
    run.leaves.insert(run.leaves.end(), below.leaves.begin(), below.leaves.end());
    run.last = std::max(run.last, below.last);
    if (!below.is_whole) return run;
  }
  run.is_whole = true;
  return run;
}

// Another copy of a lost branch page may end earlier than the original, so the run ends with it.
LeafRun KeyPages::DescendOrSubstitute(const Child& start, int depth, std::size_t& budget) const {
  LeafRun best = Descend(start, depth, budget);
  if (best.is_whole) return best;
  const auto [begin, end] = branches_.equal_range(start.first);
  for (auto copy = begin; copy != end && budget > 0; ++copy) {
    if (copy->second == start.page) continue;
    LeafRun other = Descend({start.first, copy->second}, depth, budget);
    if (other.last > best.last) best = std::move(other);
  }
  best.is_whole = false;
  return best;
}

std::vector<LeafRun> KeyPages::FindRuns(const std::set<bbolt::PageId>& tops,
                                        std::int64_t revision) const {
  std::size_t budget = kVisitsPerPage * pages_.size();
  std::vector<LeafRun> runs;
  for (const bbolt::PageId top : tops) {
    const auto page = pages_.find(top);
    if (page == pages_.end() || inner_keys_.contains(page->second.first)) continue;
    LeafRun run = Descend({page->second.first, top}, 0, budget);
    if (run.leaves.empty() || run.last.main < revision) continue;
    if (std::ranges::count(runs, run.leaves, &LeafRun::leaves) == 0) runs.push_back(std::move(run));
  }
  std::ranges::stable_sort(runs, std::greater<>(), &LeafRun::last);
  return runs;
}

}  // namespace warden::salvage
