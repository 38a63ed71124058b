#include "exporter/diagnosis/revision_gaps.h"

#include <algorithm>
#include <iterator>

#include "exporter/diagnosis/thresholds.h"
#include "exporter/etcd/membership.h"

namespace warden::diagnosis {
namespace {

constexpr int kConfirmedScore = 3;
// This is above kConfirmedScore, so that one misleading view does not clear a confirmed gap.
constexpr int kScoreMax = 5;

// The highest Raft index that the member's revision can belong to.
std::uint64_t HighestIndexOfRevision(const etcd::MemberStatus& status) {
  // While a member installs a Raft snapshot, its data is far ahead of its applied index.
  if (status.raft_index >= status.raft_applied_index + kDivergenceEntries) return status.raft_index;
  // Otherwise, it can be in the middle of applying one entry.
  return status.raft_applied_index + (status.raft_index > status.raft_applied_index ? 1 : 0);
}

}  // namespace

std::optional<std::int64_t> CountMissingRevisions(const etcd::MemberStatus& member,
                                                  const etcd::MemberStatus& other) {
  // Members with different leaders may not share a log.
  if (member.leader_id != other.leader_id) return std::nullopt;
  const std::int64_t difference = other.revision - member.revision;
  const auto lag =
      static_cast<std::int64_t>(HighestIndexOfRevision(other) - member.raft_applied_index);
  const std::int64_t missing = difference - std::max<std::int64_t>(lag, 0);
  if (missing > 0) return missing;
  // A member that is further along in the log may have made up for missing revisions.
  const auto lead = static_cast<std::int64_t>(member.raft_applied_index - other.raft_applied_index);
  if (difference + std::max<std::int64_t>(lead, 0) <= 0) return 0;
  return std::nullopt;
}

void RevisionGap::ListFields(RecordFields& fields) {
  fields("behind_id", HexId{behind_id});
  fields("ahead_id", HexId{ahead_id});
  fields("revisions", revisions);
  fields("score", score);
  fields("seen", seen);
}

void RevisionGaps::ListFields(RecordFields& fields) {
  fields("gaps", gaps_);
  fields("newest", newest_);
}

void RevisionGaps::Compare(const etcd::MemberStatus& member, const etcd::MemberStatus& other,
                           SteadyTime now) {
  const std::optional<std::int64_t> missing = CountMissingRevisions(member, other);
  if (!missing) return;
  auto gap = std::ranges::find_if(gaps_, [&](const RevisionGap& each) {
    return each.behind_id == member.member_id && each.ahead_id == other.member_id;
  });
  if (gap == gaps_.end()) {
    gap = gaps_.insert(gap, {.behind_id = member.member_id, .ahead_id = other.member_id});
  }
  gap->revisions = *missing;
  if (*missing == 0) {
    --gap->score;
    return;
  }
  gap->score = *missing > kDivergenceRevisions ? kScoreMax : std::min(gap->score + 1, kScoreMax);
  gap->seen = now;
}

void RevisionGaps::Add(const etcd::ClusterView& view, std::optional<std::uint64_t> cluster_id) {
  if (newest_ && view.began <= *newest_) return;
  newest_ = view.began;
  // Expire old gaps, or rare misleading views would add up for a member that always lags.
  std::erase_if(gaps_, [&](const RevisionGap& each) { return view.began - each.seen > kWindow; });
  const auto members = etcd::StatusByMember(view, cluster_id);
  for (const auto& [id, member] : members) {
    for (const auto& [other_id, other] : members) {
      if (id != other_id) Compare(*member->status.value, *other->status.value, view.began);
    }
  }
  std::erase_if(gaps_, [](const RevisionGap& each) { return each.score <= 0; });
}

std::vector<RevisionGap> RevisionGaps::ListConfirmed() const {
  std::vector<RevisionGap> confirmed;
  std::ranges::copy_if(gaps_, std::back_inserter(confirmed), [](const RevisionGap& each) {
    return each.revisions > 0 && each.score >= kConfirmedScore;
  });
  return confirmed;
}

bool RevisionGaps::HasUnconfirmed() const {
  return std::ranges::any_of(gaps_, [](const RevisionGap& each) {
    return each.revisions > 0 && each.score < kConfirmedScore;
  });
}

}  // namespace warden::diagnosis
