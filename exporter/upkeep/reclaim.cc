#include "exporter/upkeep/reclaim.h"

#include <algorithm>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/etcd/survey.h"
#include "exporter/upkeep/claim.h"

namespace warden::upkeep {
namespace {

// Collects the output of a check in the plan.
class PlannedChecks final : public ProgressSink {
 public:
  explicit PlannedChecks(ReclaimPlan& plan) : plan_(plan) {}
  void Step(const std::string& line) override { plan_.checks.push_back(line); }
  void Detail(const std::string& line) override { plan_.passed_checks.push_back(line); }
  void Note(const std::string& line) override { Step(line); }
  ByteProgress Measure(const std::string& /*task*/) override { return {}; }

 private:
  ReclaimPlan& plan_;
};

DefragmentWishes EffectiveSelection(const ReclaimOptions& options) {
  DefragmentWishes selection = *options.selection;
  if (options.compact_after || options.compact_to) selection.free_percent = 0;
  return selection;
}

// Fails with kDataLoss if waiting does not help.
Status CheckSelection(const SpaceLook& state, const DefragmentWishes& selection) {
  WARDEN_ASSIGN_OR_RETURN(const std::vector<MemberSpace> chosen, ChooseMembers(state, selection));
  for (const MemberSpace& each : chosen) {
    for (const Obstacle& blocker : FindObstacles(state.view, state.members, each.member.id)) {
      if (blocker.check == kCorruptCheck) return {Code::kDataLoss, blocker.text};
    }
    WARDEN_RETURN_IF_ERROR(CheckMayBeAway(state, each.member, selection));
  }
  return {};
}

// Waits until the cluster can spare each selected member, for example after an upgrade.
Status AwaitSelection(const ReclaimOptions& options, const DefragmentContext& context) {
  const SteadyTime end = context.env.clock.Steady() + options.patience;
  for (bool is_first = true;; is_first = false) {
    WARDEN_ASSIGN_OR_RETURN(const SpaceLook state, LookAtSpace(context));
    Status ready = CheckSelection(state, EffectiveSelection(options));
    if (ready.ok()) return {};
    if (context.env.stop.stop_requested()) return {Code::kCancelled, "interrupted"};
    if (ready.code() == Code::kDataLoss || context.env.clock.Steady() >= end) return ready;
    if (is_first)
      context.env.progress.Step("waiting: " + ready.Format(context.env.progress.printer()));
    Pause(options.poll, context.env.stop);
  }
}

Status ReclaimUnderLock(const ReclaimOptions& options, const DefragmentContext& context,
                        etcd::WorkLock& lock, std::vector<Defragmented>& done) {
  if (options.selection) WARDEN_RETURN_IF_ERROR(AwaitSelection(options, context));
  if (options.compact_to) {
    WARDEN_RETURN_IF_ERROR(CompactTo(*options.compact_to, context));
  } else if (options.compact_after) {
    WARDEN_RETURN_IF_ERROR(CompactAfter(*options.compact_after, context));
  }
  if (options.selection) {
    const DefragmentWishes selection = EffectiveSelection(options);
    WARDEN_RETURN_IF_ERROR(Defragment(selection, context, done));
    if (done.empty()) {
      context.env.progress.Step("no selected member has " + std::to_string(selection.free_percent) +
                                " % of its database free, so no member was defragmented");
    }
  }
  const auto try_write = [&] { return TryWrite(lock, context.env.After(context.look_timeout)); };
  return EndNoSpace(try_write, context);
}

}  // namespace

Result<std::map<std::string, std::string>> SelectEndpoints(const etcd::ClusterView& view,
                                                           bool wants_all_members,
                                                           DefragmentWishes& selection) {
  WARDEN_ASSIGN_OR_RETURN(const etcd::MemberList members, etcd::ListMembers(view));
  std::map<std::string, std::string> urls;
  for (const etcd::EndpointView& each : view.endpoints) {
    if (each.status.error) return etcd::ToStatus(*each.status.error).WithContext(each.endpoint.url);
    const std::uint64_t id = each.status.value->member_id;
    const bool is_new = urls.emplace(etcd::MemberName(members, id), each.endpoint.url).second;
    if (is_new && !wants_all_members) selection.members.push_back(FormatId(id));
  }
  // A cluster with one or two voting members cannot be defragmented without an interruption.
  if (std::ranges::count(members, false, &etcd::Member::is_learner) <= 2) {
    selection.ignored.emplace(kQuorumCheck);
  }
  return urls;
}

Result<ReclaimPlan> PlanReclaim(const ReclaimOptions& options, const DefragmentContext& context) {
  ReclaimPlan plan;
  if (!options.selection) return plan;
  const DefragmentWishes selection = EffectiveSelection(options);
  WARDEN_ASSIGN_OR_RETURN(const SpaceLook state, LookAtSpace(context));
  WARDEN_ASSIGN_OR_RETURN(const std::vector<MemberSpace> chosen, ChooseMembers(state, selection));
  for (const MemberSpace& space : state.spaces) {
    MemberAction& action = plan.actions.emplace_back(MemberAction{
        .space = space, .reason = std::to_string(space.FreePercent()) + " % fragmented"});
    const auto is_this = [&](const MemberSpace& each) { return each.member.id == space.member.id; };
    if (space.member.is_learner) action.reason += "; etcd does not defragment a learner";
    if (std::ranges::none_of(chosen, is_this)) continue;
    Status allowed = CheckMayBeAway(state, space.member, selection);
    // A compaction makes the new file smaller, so the check before the work decides.
    if (allowed.ok() && !options.compact_after) {
      PlannedChecks checks(plan);
      allowed = CheckDisk(space, selection, context, checks);
    }
    if (!allowed.ok()) {
      action.kind = MemberAction::Kind::kRefuse;
      action.reason = allowed.Format(context.env.progress.printer());
      if (plan.refusal.ok()) plan.refusal = allowed;
      continue;
    }
    action.kind = MemberAction::Kind::kDefragment;
    if (space.is_leader && state.spaces.size() > 1)
      action.reason += "; leadership is transferred first";
  }
  if (!FindNoSpace(state.view).empty()) {
    plan.checks.emplace_back(
        "the NOSPACE alarm will be cleared if all databases are below 90 % of their quota");
  }
  plan.readiness = plan.refusal;
  const bool needs_all =
      selection.members.empty() && !selection.ignored.contains(kMembersCheck) && !MayPause(state);
  if (plan.readiness.ok() && needs_all && state.spaces.size() != state.members.size()) {
    plan.readiness = {Code::kUnavailable, "defragment: not every member responds",
                      "start the other members first, or add --ignore members"};
  }
  return plan;
}

Result<ReclaimResult> ExecuteReclaim(const ReclaimOptions& options,
                                     const DefragmentContext& context, etcd::WorkLock& lock) {
  WARDEN_ASSIGN_OR_RETURN(etcd::Claim claim, ClaimMembers(lock, "defragment", context.env));
  ReclaimResult result;
  result.status = ReclaimUnderLock(options, context, lock, result.members);
  Release(lock, claim, context.env.clock.Steady() + context.look_timeout);
  return result;
}

}  // namespace warden::upkeep
