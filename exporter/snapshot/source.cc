#include "exporter/snapshot/source.h"

#include <algorithm>
#include <tuple>

#include "exporter/base/version.h"
#include "exporter/diagnosis/diagnose.h"
#include "exporter/diagnosis/revision_gaps.h"
#include "exporter/diagnosis/thresholds.h"
#include "exporter/etcd/membership.h"

namespace warden::snapshot {
namespace {

// Learners serve snapshots since 3.4.28 and in every 3.5 and later.
bool ServesSnapshots(const etcd::MemberStatus& status) {
  return !status.is_learner || VersionAtLeast(status.version, 3, 4, 28);
}

Role RoleOf(const etcd::MemberStatus& status, const diagnosis::MemberVerdict* member) {
  if (status.is_learner) return Role::kLearner;
  return member != nullptr && member->is_leader ? Role::kLeader : Role::kFollower;
}

}  // namespace

bool IsCorrupt(const etcd::MemberStatus& status) {
  return std::any_of(status.alarms.begin(), status.alarms.end(), [&](const etcd::Alarm& alarm) {
    return alarm.type == etcd::AlarmType::kCorrupt &&
           (alarm.member_id == status.member_id || alarm.member_id == 0);
  });
}

std::string_view RoleName(Role role) {
  switch (role) {
    case Role::kFollower:
      return "follower";
    case Role::kLearner:
      return "learner";
    case Role::kLeader:
      return "leader";
  }
  return "follower";
}

std::vector<Source> RankSources(const etcd::ClusterView& view,
                                std::optional<std::uint64_t> cluster_id) {
  const auto by_member = etcd::StatusByMember(view, cluster_id);
  const etcd::MemberList members =
      etcd::AgreedMembers(view, cluster_id).value_or(etcd::MemberList());
  const diagnosis::Verdict verdict =
      diagnosis::Diagnose({.view = view, .cluster_id = cluster_id, .members = &members});
  using Rank = std::tuple<bool, bool, bool, bool, bool, bool, std::uint64_t, Nanoseconds>;
  std::vector<std::pair<Rank, Source>> ranked;
  for (const auto& [id, endpoint] : by_member) {
    const etcd::MemberStatus& status = *endpoint->status.value;
    if (!ServesSnapshots(status)) continue;
    const diagnosis::MemberVerdict* member = verdict.Find(id);
    const bool is_listed = std::ranges::count(members, id, &etcd::Member::id) > 0;
    Source source{.endpoint = endpoint->endpoint,
                  .member_name = etcd::MemberName(members, id),
                  .members = is_listed ? members : etcd::MemberList(),
                  .role = RoleOf(status, member),
                  .status = status,
                  .raft_lag = member == nullptr ? 0 : member->lag.value_or(0),
                  .works = verdict.Works(id)};
    const bool far_behind = source.raft_lag > diagnosis::kLagEntries;
    // The others would confirm such a snapshot as an earlier state, although it lacks writes.
    const bool lacks_revisions = std::ranges::any_of(by_member, [&](const auto& other) {
      return diagnosis::CountMissingRevisions(status, *other.second->status.value).value_or(0) > 0;
    });
    const Rank rank{IsCorrupt(status), !source.works, far_behind,
                    // Where etcd asks for users, it gives a snapshot to none but root.
                    view.auth_enabled != false && !endpoint->knows_user, lacks_revisions,
                    source.works && source.role == Role::kLeader,
                    // A few entries are the skew of asking, not a lag.
                    source.works ? source.raft_lag / 100 : source.raft_lag,
                    endpoint->status.duration};
    ranked.emplace_back(rank, std::move(source));
  }
  std::stable_sort(ranked.begin(), ranked.end(),
                   [](const auto& a, const auto& b) { return a.first < b.first; });
  std::vector<Source> sources;
  sources.reserve(ranked.size());
  for (auto& [rank, source] : ranked) sources.push_back(std::move(source));
  return sources;
}

}  // namespace warden::snapshot
