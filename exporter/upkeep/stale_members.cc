#include "exporter/upkeep/stale_members.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/base/version.h"
#include "exporter/etcd/membership.h"
#include "exporter/etcd/observe_all.h"
#include "exporter/upkeep/join.h"

namespace warden::upkeep {
namespace {

// A heartbeat to a host that drops packets fails only after etcd's dial timeout, which is a second
// longer than the election timeout. Until then, a new leader has counted nothing.
constexpr Seconds kHeartbeatFailureTime{10};
constexpr Seconds kStaleCheckTimeout{5};

// The members that do not respond, if the cluster runs an affected version.
etcd::MemberList ListStaleCandidates(const Look& state) {
  const auto is_affected = [](const auto& response) {
    return CrashesOnStaleMember(response.second->status.value->version);
  };
  if (std::ranges::none_of(etcd::StatusByMember(state.view), is_affected)) return {};
  const std::set<std::uint64_t> reached = etcd::ReachedMembers(state.view, state.members);
  etcd::MemberList candidates = state.members;
  std::erase_if(candidates, [&](const etcd::Member& each) { return reached.contains(each.id); });
  return candidates;
}

// A member that reports itself as the leader, or nullptr. The diagnosis counts stale members as
// voting members, so it may see neither a quorum nor a leader.
const etcd::EndpointView* FindRaftLeader(const Look& state) {
  for (const auto& [id, endpoint] : etcd::StatusByMember(state.view)) {
    if (endpoint->status.value->leader_id == id && state.Find(id) != nullptr) return endpoint;
  }
  return nullptr;
}

// Returns the candidates to which the leader has never tried to send anything.
Result<etcd::MemberList> FindIgnoredByLeader(etcd::MemberList candidates,
                                             const etcd::EndpointView& leader,
                                             etcd::Cluster& cluster, const Env& env) {
  const SteadyTime end = env.clock.Steady() + kHeartbeatFailureTime;
  while (!env.stop.stop_requested()) {
    const bool is_last = env.clock.Steady() >= end;
    WARDEN_ASSIGN_OR_RETURN(const etcd::MemberMetrics metrics,
                            cluster.ReadMetrics(leader.endpoint, env.After(kStaleCheckTimeout))
                                .reading.metrics.WithContext("read the leader's metrics"));
    if (metrics.member_id != leader.status.value->member_id || metrics.has_leader == 0)
      return Status(Code::kUnavailable, "the leader's metrics show another member or no leader");
    std::erase_if(candidates, [&](const etcd::Member& each) {
      const etcd::PeerMetrics peer = metrics.Peer(each.id);
      return peer.sent_bytes > 0 || peer.send_failures > 0;
    });
    if (candidates.empty() || is_last) return candidates;
    Pause(Milliseconds(500), env.stop);
  }
  return Status(Code::kCancelled, "interrupted");
}

Remedy AdviseRebuild(const Look& state, const etcd::MemberList& stale) {
  std::vector<std::string> gone_flags;
  for (const etcd::Member& member : stale) {
    // After a restore, the same host can also be listed under its new ID.
    const bool has_successor =
        std::ranges::count(state.members, member.peer_urls, &etcd::Member::peer_urls) > 1;
    if (!has_successor) gone_flags.push_back("--gone " + NameInCommand(state.members, member));
  }
  const etcd::EndpointView* leader = FindRaftLeader(state);
  const std::string source =
      leader == nullptr
          ? "NAME"
          : NameInCommand(state.members, *state.Find(leader->status.value->member_id));
  return {
      "rebuild the cluster with ",
      {"recover", {"--from-member", source}},
      gone_flags.empty() ? "" : ", adding `" + Join(gone_flags, " ") + "` if that host is gone"};
}

Status ExplainStaleMembers(const Look& state, const etcd::MemberList& stale) {
  std::vector<std::string> names;
  std::ranges::transform(stale, std::back_inserter(names), etcd::Describe);
  return {Code::kFailedPrecondition,
          fmt::format("{} {} in the member list, but unknown to Raft; etcd 3.6 crashes on every "
                      "member when such a stale member is removed",
                      Join(names, ", "), stale.size() == 1 ? "is" : "are"),
          Remedy("to get a clean member list, stop etcd's clients and ")
              .Then(AdviseRebuild(state, stale)),
          kStaleMember};
}

// With `wanted`, the other stale members are named too, but only if that one is stale.
Status CheckForStaleMembers(const Look& state, std::optional<std::uint64_t> wanted,
                            etcd::Cluster& cluster, const Env& env) {
  const auto is_affected = [&](const etcd::MemberList& members) {
    return wanted ? std::ranges::count(members, *wanted, &etcd::Member::id) > 0 : !members.empty();
  };
  const etcd::MemberList candidates = ListStaleCandidates(state);
  if (!is_affected(candidates)) return {};
  const etcd::EndpointView* leader = FindRaftLeader(state);
  if (leader == nullptr) return {Code::kUnavailable, "the leader is not responding"};
  WARDEN_ASSIGN_OR_RETURN(const etcd::MemberList stale,
                          FindIgnoredByLeader(candidates, *leader, cluster, env));
  if (!is_affected(stale)) return {};
  return ExplainStaleMembers(state, stale);
}

}  // namespace

bool CrashesOnStaleMember(const std::string& version) {
  return VersionAtLeast(version, 3, 6) && !VersionAtLeast(version, 3, 7);
}

Status CheckNoStaleMembers(const Look& state, etcd::Cluster& cluster, const Env& env) {
  return CheckForStaleMembers(state, std::nullopt, cluster, env);
}

Status CheckStoredMembers(const etcd::MemberList& in_database, const etcd::MemberList& in_cluster) {
  std::vector<std::string> faults;
  for (const etcd::Member& member : in_database) {
    const auto known = std::ranges::find(in_cluster, member.id, &etcd::Member::id);
    if (known == in_cluster.end()) {
      faults.push_back(etcd::Describe(member) + " was removed from the cluster");
    } else if (member.is_learner && !known->is_learner) {
      faults.push_back(etcd::Describe(*known) + " is still a learner there");
    }
  }
  if (faults.empty()) return {};
  return {Code::kFailedPrecondition,
          "etcd 3.6 could fail to start or crash, because the database has a wrong member list: " +
              Join(faults, ", "),
          "before the upgrade to 3.6, run the newest etcd 3.5 on all members: 3.5.26 and newer "
          "correct the list"};
}

Status CheckIsNotStale(std::uint64_t id, const Look& state, etcd::Cluster& cluster,
                       const Env& env) {
  Status checked = CheckForStaleMembers(state, id, cluster, env);
  if (checked.ok() || checked.Is(kStaleMember) || checked.code() == Code::kCancelled)
    return checked;
  env.progress.Note("cannot check whether Raft knows this member (" + checked.cause() +
                    "); if it does not, its removal crashes etcd 3.6");
  return {};
}

Status CheckSurvivedRemoval(std::uint64_t id, const Look& before, etcd::Cluster& cluster,
                            const Env& env) {
  if (std::ranges::count(ListStaleCandidates(before), id, &etcd::Member::id) == 0) return {};
  const auto observation = etcd::ObserveAll(cluster, env.clock, kStaleCheckTimeout, env.stop);
  const etcd::ClusterView& now = observation->Wait();
  std::vector<std::string> stopped;
  for (const auto& [member_id, endpoint] : etcd::StatusByMember(before.view)) {
    const std::string& url = endpoint->endpoint.url;
    const auto is_closed = [&](const etcd::EndpointView& each) {
      return each.endpoint.url == url && each.status.error &&
             each.status.error->reason == etcd::Reason::kConnect;
    };
    if (std::ranges::any_of(now.endpoints, is_closed))
      stopped.push_back(etcd::MemberName(before.members, member_id));
  }
  if (stopped.empty()) return {};
  // Each start replays the removal. That succeeds only if etcd has written a Raft snapshot since it
  // began to list the member, because the v2 store is loaded from there.
  return {Code::kAborted,
          Join(stopped, ", ") +
              " stopped accepting connections immediately after the request. etcd 3.6 crashes on "
              "every member if Raft does not know the removed one, but loses no data",
          Remedy("start etcd on each member that has stopped. If it keeps crashing, ")
              .Then(AdviseRebuild(before, {*before.Find(id)}))};
}

}  // namespace warden::upkeep
