// Finds members whose revisions differ although they have applied the same Raft log.
//
// A Raft entry raises the revision by at most one, so lag explains a difference of at most the
// number of entries between two members. But etcd reads the revision before the applied index, and
// can apply entries in between, so a single Status response is only a hint. A gap is confirmed once
// several views have shown it. Under load, many views are inconclusive, and these change nothing.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "exporter/base/record.h"
#include "exporter/etcd/view.h"

namespace warden::diagnosis {

// How many of `other`'s revisions `member` lacks beyond what lag explains. Returns 0 if it lacks
// none, and nullopt if lag could be hiding a gap.
std::optional<std::int64_t> CountMissingRevisions(const etcd::MemberStatus& member,
                                                  const etcd::MemberStatus& other);

struct RevisionGap {
  std::uint64_t behind_id = 0;
  std::uint64_t ahead_id = 0;
  std::int64_t revisions = 0;  // in the last conclusive view, so it can be 0
  int score = 0;               // the views that showed the gap, minus those that ruled it out
  SteadyTime seen{};           // the last view that showed it

  void ListFields(RecordFields& fields);
};

class RevisionGaps {
 public:
  // Concurrent scrapes share a view, so only a view that is newer than the last one counts.
  void Add(const etcd::ClusterView& view, std::optional<std::uint64_t> cluster_id);

  std::vector<RevisionGap> ListConfirmed() const;
  // Whether further views could confirm a gap.
  bool HasUnconfirmed() const;

  void ListFields(RecordFields& fields);

 private:
  void Compare(const etcd::MemberStatus& member, const etcd::MemberStatus& other, SteadyTime now);

  std::vector<RevisionGap> gaps_;
  std::optional<SteadyTime> newest_;
};

}  // namespace warden::diagnosis
