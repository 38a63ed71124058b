#include "exporter/upkeep/member_change.h"

#include <algorithm>
#include <array>

#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/etcd/membership.h"
#include "exporter/upkeep/claim.h"
#include "exporter/upkeep/join.h"
#include "exporter/upkeep/member_guard.h"

namespace warden::upkeep {
namespace {

using Kind = MemberChange::Kind;

constexpr std::array kCommandNames = {"member remove", "member add", "member promote",
                                      "member update", "move-leader"};

Result<ChangePlan> PlanAdd(const MemberChange& change, const Look& state) {
  const std::string urls = Join(change.peer_urls, ",");
  WARDEN_RETURN_IF_ERROR(Refuse("add " + change.member,
                                FindBlockersToAdd(state, change.member, change.peer_urls),
                                change.ignored));
  const etcd::Member* added = state.FindAt(change.peer_urls);
  const std::string cluster = InitialCluster(state.members, added, change.member, change.peer_urls);
  return ChangePlan{
      .member = {.id = added == nullptr ? 0 : added->id,
                 .name = change.member,
                 .peer_urls = change.peer_urls,
                 .client_urls = {},
                 .is_learner = added == nullptr || added->is_learner},
      .summary = added != nullptr
                     ? "the cluster waits for a new member at " + urls + " already"
                     : "add " + change.member + " at " + urls + " as a non-voting learner",
      .is_needed = added == nullptr,
      .settings = {"ETCD_NAME=" + change.member, "ETCD_INITIAL_CLUSTER=" + ShellWord(cluster),
                   "ETCD_INITIAL_ADVERTISE_PEER_URLS=" + ShellWord(urls),
                   "ETCD_INITIAL_CLUSTER_STATE=existing"},
      .next_steps = {Remedy(
          "Start etcd on the new host with these settings and an empty data directory. Then run ",
          {"member promote", {change.member}}, ".")}};
}

Result<ChangePlan> PlanRemove(const MemberChange& change, const Look& state,
                              const etcd::Member& member) {
  const std::string what = "remove " + etcd::Describe(member);
  WARDEN_RETURN_IF_ERROR(Refuse(what, FindBlockersToRemove(state, member), change.ignored));
  const diagnosis::Verdict verdict = state.Diagnose();
  const bool works = verdict.Works(member.id);
  const int voters = verdict.voters - (member.is_learner ? 0 : 1);
  const int working = verdict.voters_working - (works && !member.is_learner ? 1 : 0);
  ChangePlan plan{
      .member = member,
      .summary = what + (works ? ", which is healthy" : ", which is unhealthy") + ". Afterwards " +
                 std::to_string(working) + " of " + std::to_string(voters) +
                 " voting members are healthy, and this member can never rejoin with its old data",
      .next_steps = {
          "Disable etcd on the removed member, and remove it from your clients' endpoints."}};
  if (!state.Alarms(etcd::AlarmType::kCorrupt).empty()) {
    plan.next_steps.emplace_back(
        "The CORRUPT alarm still blocks all writes. If `etcdctl endpoint hashkv --cluster` shows "
        "the same hash for all remaining members, run `etcdctl alarm disarm`.");
  }
  return plan;
}

Result<ChangePlan> PlanUpdate(const MemberChange& change, const Look& state, etcd::Member member) {
  const std::string urls = Join(change.peer_urls, ",");
  const std::string who = etcd::Describe(member);
  if (std::ranges::is_permutation(member.peer_urls, change.peer_urls)) {
    return ChangePlan{
        .member = member, .summary = who + " has " + urls + " already", .is_needed = false};
  }
  WARDEN_RETURN_IF_ERROR(
      Refuse("update " + who, FindBlockersToUpdate(state, *state.Find(member.id), change.peer_urls),
             change.ignored));
  const std::string old = Join(std::exchange(member.peer_urls, change.peer_urls), ",");
  return ChangePlan{
      .member = member,
      .summary = "change the peer URL of " + who + " from " + old + " to " + urls +
                 (state.IsClosed(change.peer_urls) ? ", which refuses connections now" : ""),
      .next_steps = {"Check that --listen-peer-urls, --initial-advertise-peer-urls "
                     "and the peer certificate of this member have the new address."}};
}

Remedy SuggestReplacement(std::uint64_t id) {
  return {"", {"member replace", {FormatId(id), "--dry-run"}}, " shows how to fix it"};
}

// A promoted learner should have the leader's data. Comparing hashes confirms that.
Status ConfirmPromotion(const Membership& membership, const MemberContext& context,
                        std::uint64_t id) {
  return membership.Await(
      "verify the promoted member's data", [&](const Look& /*state*/) -> Status {
        const collector::HashCheck check =
            CompareMemberHashes(context.cluster, context.env.clock, context.env.stop);
        if (!check.mismatched.empty()) {
          return {Code::kAborted, "the members differ",
                  SuggestReplacement(check.mismatched.front().id)};
        }
        if (std::ranges::count(check.agreeing, id) > 0) return {};
        return {Code::kUnavailable, "it could not be compared with the other members"};
      });
}

// A new leader must have good data, because lagging members receive their snapshots from it.
Status CheckHasDataOfMajority(const MemberContext& context, const etcd::Member& member) {
  const collector::HashCheck check =
      CompareMemberHashes(context.cluster, context.env.clock, context.env.stop);
  if (std::ranges::count(check.mismatched, member.id, &etcd::Member::id) == 0) return {};
  return {Code::kFailedPrecondition,
          "transfer leadership to " + etcd::Describe(member) +
              ": its data differs from the other members",
          SuggestReplacement(member.id)};
}

Result<ChangePlan> ExecuteUnderLock(MemberChange change, const ChangePlan& planned,
                                    const MemberContext& context) {
  const Membership membership(context);
  const std::uint64_t id = planned.member.id;
  if (change.kind != Kind::kAdd) change.member = FormatId(id);
  const auto guard = [&](const Look& state) { return PlanChange(change, state).status(); };
  WARDEN_ASSIGN_OR_RETURN(const Look state, membership.LookNow());
  WARDEN_ASSIGN_OR_RETURN(ChangePlan plan, PlanChange(change, state));
  switch (change.kind) {
    case Kind::kRemove:
      WARDEN_RETURN_IF_ERROR(membership.GiveAwayLeadership(id));
      WARDEN_RETURN_IF_ERROR(membership.Remove(id, guard));
      break;
    case Kind::kAdd: {
      WARDEN_ASSIGN_OR_RETURN(plan.member.id, membership.AddLearner(change.peer_urls));
      break;
    }
    case Kind::kPromote:
      WARDEN_RETURN_IF_ERROR(membership.Promote(id));
      WARDEN_RETURN_IF_ERROR(ConfirmPromotion(membership, context, id));
      break;
    case Kind::kUpdate:
      WARDEN_RETURN_IF_ERROR(membership.Update(id, change.peer_urls));
      break;
    case Kind::kMoveLeader:
      WARDEN_RETURN_IF_ERROR(CheckHasDataOfMajority(context, planned.member));
      WARDEN_RETURN_IF_ERROR(membership.MoveLeader(id));
      break;
  }
  return plan;
}

}  // namespace

Result<ChangePlan> PlanChange(const MemberChange& change, const Look& state) {
  if (change.kind == Kind::kAdd) return PlanAdd(change, state);
  WARDEN_ASSIGN_OR_RETURN(const etcd::Member* member, state.FindNamed(change.member));
  if (change.kind == Kind::kRemove) return PlanRemove(change, state, *member);
  if (change.kind == Kind::kUpdate) return PlanUpdate(change, state, *member);
  const std::string who = etcd::Describe(*member);
  ChangePlan plan{.member = *member, .summary = ""};
  if (change.kind == Kind::kPromote) {
    plan.member.is_learner = false;
    plan.is_needed = member->is_learner;
    plan.summary = plan.is_needed ? "promote " + who + " once it has caught up"
                                  : who + " is already a voting member";
    WARDEN_RETURN_IF_ERROR(Refuse("promote " + who, FindBlockersToPromote(state, *member)));
    return plan;
  }
  WARDEN_RETURN_IF_ERROR(
      Refuse("transfer leadership to " + who, FindBlockersToLead(state, *member)));
  plan.is_needed = state.Diagnose().leader_id != member->id;
  plan.summary = plan.is_needed ? "transfer leadership to " + who : who + " is already the leader";
  return plan;
}

Result<ChangePlan> ExecuteChange(const MemberChange& change, const ChangePlan& planned,
                                 const MemberContext& context, etcd::WorkLock& lock,
                                 ProgressSink& progress) {
  // An earlier run may have promoted the member, and then failed to compare its data.
  if (!planned.is_needed && change.kind == Kind::kPromote) {
    WARDEN_RETURN_IF_ERROR(ConfirmPromotion(Membership(context), context, planned.member.id));
  }
  if (!planned.is_needed) return planned;
  WARDEN_ASSIGN_OR_RETURN(
      etcd::Claim claim, ClaimMembers(lock, kCommandNames.at(static_cast<std::size_t>(change.kind)),
                                      context.env.WithProgress(progress)));
  Result<ChangePlan> done = ExecuteUnderLock(change, planned, context);
  Release(lock, claim, context.env.clock.Steady() + context.look_timeout);
  return done;
}

}  // namespace warden::upkeep
