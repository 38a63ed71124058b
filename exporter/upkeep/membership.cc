#include "exporter/upkeep/membership.h"

#include <algorithm>
#include <optional>

#include "exporter/base/text.h"
#include "exporter/base/version.h"
#include "exporter/etcd/membership.h"
#include "exporter/metrics/instruments.h"
#include "exporter/upkeep/stale_members.h"

namespace warden::upkeep {
namespace {

// etcd promotes a learner that has 90 % of the log. A member that is really in sync is only a
// moment behind.
constexpr std::uint64_t kLearnerLagMax = 100;
constexpr Seconds kProgressInterval{30};
// After a transfer, a member may report the old leader, or none, for this long.
constexpr Seconds kFollowLeaderTimeout{15};

Status NotYet(std::string missing) {
  return {Code::kUnavailable, std::move(missing)};
}

// Even after a successful call, only the next poll shows whether the change took effect.
Status AfterCall(const std::optional<etcd::RpcError>& error) {
  return error ? ToStatus(*error) : NotYet("the members do not show the change");
}

// Prefers the leader's endpoint, then a healthy voting member's, then any that responds.
Result<config::Endpoint> ChooseEndpoint(const Look& state, std::uint64_t except) {
  const diagnosis::Verdict verdict = state.Diagnose();
  const config::Endpoint* found = nullptr;
  int best = 0;
  for (const auto& [id, endpoint] : etcd::StatusByMember(state.view)) {
    const etcd::Member* member = state.Find(id);
    const int rank = !verdict.Works(id) ? 1 : verdict.leader_id == id ? 3 : 2;
    if (id == except || member == nullptr || member->is_learner || rank <= best) continue;
    found = &endpoint->endpoint;
    best = rank;
  }
  if (found == nullptr) return NotYet("no other member responds");
  return *found;
}

// In a quiet cluster, even a partitioned learner is only a few entries behind. So it must also
// reach `target`, which the first call sets to the newest raft index.
Status CheckHasCaughtUp(const Look& state, std::uint64_t id, std::optional<std::uint64_t>& target) {
  const auto responses = etcd::StatusByMember(state.view);
  const auto own = responses.find(id);
  if (own == responses.end()) {
    // A learner cannot authenticate clients. If it is reachable, rely on the leader's own check.
    const bool is_reachable = etcd::ReachedMembers(state.view, state.members).contains(id);
    return is_reachable ? Status() : NotYet("the new member is not responding; check its log");
  }
  std::uint64_t newest = 0;
  for (const auto& [each, endpoint] : responses) {
    newest = std::max(newest, endpoint->status.value->raft_index);
  }
  if (!target) target = newest;
  const std::uint64_t applied = own->second->status.value->raft_applied_index;
  const std::uint64_t lag = newest - std::min(newest, applied);
  if (lag <= kLearnerLagMax && applied >= *target) return {};
  return {Code::kUnavailable, "the new member is " + std::to_string(lag) + " raft entries behind",
          "if this number does not fall, check its link to the leader"};
}

// Describes a member that responds but reports a different leader. Empty if there is none.
std::string FindStraggler(const Look& state, std::uint64_t leader) {
  for (const auto& [id, endpoint] : etcd::StatusByMember(state.view)) {
    const etcd::Member* member = state.Find(id);
    if (endpoint->status.value->leader_id == leader) continue;
    return member == nullptr ? "member " + FormatId(id) : etcd::Describe(*member);
  }
  return "";
}

}  // namespace

Result<Look> Membership::LookNow() const {
  return LookAtMembers(context_.cluster, context_.env.clock, context_.look_timeout,
                       context_.env.stop);
}

Status Membership::Await(const std::string& goal, const Guard& check) const {
  const SteadyTime end = context_.env.clock.Steady() + context_.timeout;
  SteadyTime next_report = context_.env.clock.Steady() + kProgressInterval;
  while (true) {
    const Result<Look> state = LookNow();
    const Status status = state.ok() ? check(*state) : state.error();
    const Code code = status.code();
    if (code == Code::kPermissionDenied) {
      return status.WithContext(goal).AndRemedy("use a user with the root role");
    }
    if (status.ok() || code == Code::kInvalidArgument || code == Code::kAborted) {
      return status.WithContext(goal);
    }
    if (context_.env.stop.stop_requested()) return {Code::kCancelled, goal + ": interrupted"};
    if (context_.env.clock.Steady() >= end) {
      return {Code::kDeadlineExceeded,
              goal + ": after " + FormatDuration(context_.timeout) + ", " + status.cause(),
              status.remedy()};
    }
    if (context_.env.clock.Steady() >= next_report) {
      next_report += kProgressInterval;
      context_.env.progress.Step(status.WithContext(goal).Format(context_.env.progress.printer()));
    }
    Pause(context_.pause, context_.env.stop);
  }
}

Status Membership::AwaitLeader(std::uint64_t to) const {
  return Await("transfer leadership", [&](const Look& state) {
    const std::uint64_t leader = state.Diagnose().leader_id;
    const auto responses = etcd::StatusByMember(state.view);
    if (leader == to) return Status();
    if (!responses.contains(leader)) return NotYet("the leader is not responding");
    return AfterCall(context_.upkeep.MoveLeader(responses.at(leader)->endpoint, to, Soon()));
  });
}

Status Membership::MoveLeader(std::uint64_t to) const {
  WARDEN_ASSIGN_OR_RETURN(const Look before, LookNow());
  const std::uint64_t old_leader = before.Diagnose().leader_id;
  WARDEN_RETURN_IF_ERROR(AwaitLeader(to));
  MemberContext short_wait = context_;
  short_wait.timeout = std::min<Milliseconds>(context_.timeout, kFollowLeaderTimeout);
  Status followed = Membership(short_wait).Await("transfer leadership", [&](const Look& state) {
    const std::string straggler = FindStraggler(state, to);
    return straggler.empty() ? Status() : NotYet(straggler + " does not follow the new leader");
  });
  if (followed.code() != Code::kDeadlineExceeded || old_leader == 0) return followed;
  // A network partition between two followers is harmless until one of them becomes the leader.
  const Status returned = AwaitLeader(old_leader);
  return {returned.ok() ? Code::kFailedPrecondition : Code::kUnknown,
          followed.cause() + ", so they may be partitioned; " +
              (returned.ok() ? "leadership was transferred back"
                             : "leadership could not be transferred back"),
          Remedy("", {"status"}, " reports network partitions")};
}

Status Membership::GiveAwayLeadership(std::uint64_t from) const {
  WARDEN_ASSIGN_OR_RETURN(const Look state, LookNow());
  const diagnosis::Verdict verdict = state.Diagnose();
  const etcd::Member* leader = state.Find(from);
  if (leader == nullptr || verdict.leader_id != from) return {};
  if (!etcd::StatusByMember(state.view).contains(from)) return {};
  const auto transferee = std::ranges::find_if(state.members, [&](const etcd::Member& each) {
    return each.id != from && !each.is_learner && verdict.Works(each.id);
  });
  if (transferee == state.members.end()) {
    return {Code::kFailedPrecondition, "transfer leadership away from " + etcd::Describe(*leader) +
                                           ": no other voting member is healthy"};
  }
  context_.env.progress.Step("transfer leadership from " + etcd::Describe(*leader) + " to " +
                             etcd::Describe(*transferee));
  return MoveLeader(transferee->id);
}

Status Membership::Remove(std::uint64_t id, const Guard& guard) const {
  bool is_reported = false;
  return Await("remove the member", [&](const Look& state) -> Status {
    const etcd::Member* member = state.Find(id);
    if (member == nullptr) return {};
    WARDEN_RETURN_IF_ERROR(guard(state));
    if (!is_reported) {
      // Plans check this too, but a resumed replacement or a recovery may not have.
      const Env quiet = context_.env.WithProgress(NoProgress());
      WARDEN_RETURN_IF_ERROR(
          CheckIsNotStale(id, state, context_.cluster, quiet).WithCode(Code::kAborted));
      is_reported = true;
      context_.env.progress.Step("remove the member " + etcd::Describe(*member) +
                                 " from the cluster");
    }
    WARDEN_ASSIGN_OR_RETURN(const config::Endpoint via, ChooseEndpoint(state, id));
    const std::optional<etcd::RpcError> error = context_.upkeep.Remove(via, id, Soon());
    if (error)
      WARDEN_RETURN_IF_ERROR(CheckSurvivedRemoval(id, state, context_.cluster, context_.env));
    return AfterCall(error);
  });
}

Result<std::uint64_t> Membership::AddLearner(const std::vector<std::string>& peer_urls) const {
  context_.env.progress.Step("add the new member as a learner");
  std::uint64_t id = 0;
  const Status has_added = Await("add the new member", [&](const Look& state) -> Status {
    if (const etcd::Member* added = state.FindAt(peer_urls)) {
      id = added->id;
      if (added->is_learner || added->name.empty()) return {};
      return {Code::kAborted, "the cluster has the member " + etcd::Describe(*added) +
                                  " already, which another user has added"};
    }
    WARDEN_ASSIGN_OR_RETURN(const config::Endpoint via, ChooseEndpoint(state, 0));
    return AfterCall(context_.upkeep.AddLearner(via, peer_urls, Soon()).error);
  });
  WARDEN_RETURN_IF_ERROR(has_added);
  return id;
}

Status Membership::Promote(std::uint64_t id) const {
  context_.env.progress.Step("wait until the new member has caught up");
  std::string version;
  std::optional<std::uint64_t> target;
  const Status promoted = Await("promote the new member", [&](const Look& state) -> Status {
    const etcd::Member* member = state.Find(id);
    if (member == nullptr) return {Code::kAborted, "another user has removed the new member"};
    WARDEN_RETURN_IF_ERROR(CheckHasCaughtUp(state, id, target));
    version = state.OldestVersion();
    if (!member->is_learner) return {};
    WARDEN_ASSIGN_OR_RETURN(const config::Endpoint via, ChooseEndpoint(state, id));
    return AfterCall(context_.upkeep.Promote(via, id, Soon()));
  });
  WARDEN_RETURN_IF_ERROR(promoted);
  context_.env.progress.Step("promoted the new member");
  if (VersionAtLeast(version, 3, 5, 1) && !VersionAtLeast(version, 3, 5, 20)) {
    context_.env.progress.Step(
        "etcd " + version +
        " does not store this in its database, so etcd 3.6 would not start; before an "
        "upgrade to 3.6, run etcd 3.5.26 or newer on all members");
  }
  return {};
}

Status Membership::Update(std::uint64_t id, const std::vector<std::string>& peer_urls) const {
  return Await("update the member", [&](const Look& state) -> Status {
    const etcd::Member* member = state.Find(id);
    if (member == nullptr) return {Code::kAborted, "another user has removed the member"};
    if (std::ranges::is_permutation(member->peer_urls, peer_urls)) return {};
    WARDEN_ASSIGN_OR_RETURN(const config::Endpoint via, ChooseEndpoint(state, 0));
    return AfterCall(context_.upkeep.Update(via, id, peer_urls, Soon()));
  });
}

Status Membership::EndAlarm(const Look& state, const etcd::Alarm& alarm) const {
  WARDEN_ASSIGN_OR_RETURN(const config::Endpoint via, ChooseEndpoint(state, 0));
  const auto error = context_.upkeep.EndAlarm(via, alarm.type, alarm.member_id, Soon());
  return error ? ToStatus(*error) : Status();
}

collector::HashCheck CompareMemberHashes(etcd::Cluster& cluster, const Clock& clock,
                                         const std::stop_token& stop) {
  metrics::Instruments instruments;
  const collector::HashContext context{
      .env = {.clock = clock}, .cluster = cluster, .instruments = instruments, .known = [] {
        return std::nullopt;
      }};
  return collector::CheckHashes("", context, stop);
}

}  // namespace warden::upkeep
