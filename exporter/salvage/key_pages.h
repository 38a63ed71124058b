// Finds the beginning of the `key` bucket in a database whose tree is damaged.
//
// Records are ordered by revision, so a power cut mostly hits the right edge of the tree and the
// branch pages above it. Every transaction copies those branch pages, and the earlier copies still
// lead to the older leaves.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/bbolt/database.h"
#include "exporter/mvcc/record.h"

namespace warden::salvage {

// The leaves under a page, up to the first damage.
struct LeafRun {
  std::vector<bbolt::PageId> leaves = {};
  mvcc::Revision last = {};
  bool is_whole = false;
};

// All well-formed pages of the `key` bucket, including free ones.
class KeyPages {
 public:
  static Result<KeyPages> Scan(const bbolt::Database& database, const Env& env);

  std::int64_t newest_revision() const { return newest_revision_; }
  std::set<bbolt::PageId> ListBranches() const;

  // Returns the runs under `tops` that reach `revision`, the newest first. Leaves out a page that
  // is known to have had a left sibling.
  std::vector<LeafRun> FindRuns(const std::set<bbolt::PageId>& tops, std::int64_t revision) const;

 private:
  struct Child {
    mvcc::Revision first;
    bbolt::PageId page = 0;
  };
  struct Page {
    mvcc::Revision first;
    mvcc::Revision last;
    std::vector<Child> children;  // empty in a leaf
  };

  void AddLeaf(const bbolt::Node& leaf, bbolt::PageId id);
  void AddBranch(const bbolt::Node& branch, bbolt::PageId id);
  LeafRun Descend(const Child& start, int depth, std::size_t& budget) const;
  LeafRun DescendOrSubstitute(const Child& start, int depth, std::size_t& budget) const;

  std::map<bbolt::PageId, Page> pages_;
  std::multimap<mvcc::Revision, bbolt::PageId> branches_;  // by their first revision
  std::set<mvcc::Revision> inner_keys_;                    // all but the first key of each branch
  std::int64_t newest_revision_ = 0;
};

}  // namespace warden::salvage
