#include "exporter/recover/recovery.h"

#include <algorithm>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/recover/planning.h"
#include "exporter/recover/stages.h"
#include "exporter/recover/survey.h"

namespace warden::recover {
namespace {

// After so long, a cluster that works again has probably been repaired by hand.
constexpr Seconds kInterruptionMax{3600};
constexpr const char* kContinueWay = "continue";
constexpr const char* kUndoWay = "undo";

std::string DescribeChoice(const Options& options) {
  if (options.plan) return "--plan " + options.plan->id;
  const recovery_point::Request& source = options.source;
  std::vector<std::string> flags;
  if (!source.source.empty()) flags.push_back("--from " + source.source);
  if (source.target.by_time()) flags.push_back("--at-time " + source.target.time);
  if (const auto revision = source.target.revision) {
    flags.push_back("--at-revision " + std::to_string(*revision));
  }
  if (!options.from_member.empty()) flags.push_back("--from-member " + options.from_member);
  return Join(flags, " ");
}

Status WithWaysOn(const Status& status) {
  if (status.ok()) return status;
  return {status.code(), status.message() +
                             "; run the same command again to continue, or go back with "
                             "`etcd-warden recover --undo`"};
}

}  // namespace

Result<std::unique_ptr<Recovery>> Recovery::Open(const Options& options, const std::string& version,
                                                 const Tools& tools) {
  WARDEN_ASSIGN_OR_RETURN(std::unique_ptr<Fleet> fleet, Fleet::Create(options, version, tools));
  WARDEN_RETURN_IF_ERROR(Survey(*fleet, options, tools));
  if (tools.stop.stop_requested()) return Status(Code::kCancelled, "interrupted");
  return std::make_unique<Recovery>(options, tools, std::move(fleet));
}

Recovery::Recovery(const Options& options, const Tools& tools, std::unique_ptr<Fleet> fleet)
    : options_(options),
      tools_(tools),
      fleet_(std::move(fleet)),
      decision_(Decide(fleet_->situation(), {options.names_state(), options.from_member,
                                             std::ranges::count(options.ignored, "address") > 0})) {
  FindJournal();
}

void Recovery::FindJournal() {
  std::vector<Journal> all;
  for (const MemberFacts& each : fleet_->situation().members) {
    if (each.machine && each.machine->journal) all.push_back(*each.machine->journal);
  }
  if (all.empty()) return;
  const std::string id = std::ranges::max(all, {}, &Journal::updated).id;
  std::erase_if(all, [&](const Journal& each) { return each.id != id; });
  journal_ = std::ranges::max(all, {}, &Journal::stage);
  is_journal_behind_ = std::ranges::any_of(all, &Journal::is_unfinished);
}

void Recovery::Refuse(const Status& cause) {
  proposal_.way = WayName(Way::kNone);
  proposal_.action = "Nothing will be changed.";
  proposal_.losses.clear();
  proposal_.risks.clear();
  proposal_.obstacles = {cause.message()};
}

Status Recovery::FindParticipants(bool is_undo) {
  WARDEN_ASSIGN_OR_RETURN(plan_, restore::ParsePlan(journal_.plan));
  const std::vector<MemberFacts>& all = fleet_->situation().members;
  for (const Member& member : ParseMembers(plan_->InitialCluster())) {
    const auto found = std::ranges::find(all, member.name, &MemberFacts::Label);
    const bool is_reached = found != all.end() && found->machine;
    if (is_reached && found->machine->journal && found->machine->journal->id == journal_.id) {
      participants_.push_back(static_cast<std::size_t>(found - all.begin()));
      continue;
    }
    if (is_undo && found != all.end() && (found->is_gone || is_reached)) continue;
    const std::string why = is_reached || found == all.end() || found->is_gone
                                ? "the machine is gone, or has lost its journal"
                                : found->failure;
    return {Code::kUnavailable,
            "restore " + journal_.id + " needs " + member.name + ": " + why +
                "; repair the access, or go back with `etcd-warden recover --undo`, and add "
                "--gone " +
                member.name + " if the machine is lost"};
  }
  return {};
}

Status Recovery::CheckUndo() {
  WARDEN_RETURN_IF_ERROR(FindParticipants(true));
  return Stages(*fleet_, options_, tools_).CheckUndo(participants_, journal_);
}

bool Recovery::IsUndoStuck() {
  if (journal_.stage != Stage::kUndoing) return false;
  const bool is_stuck = CheckUndo().code() == Code::kFailedPrecondition;
  participants_.clear();
  plan_.reset();
  return is_stuck;
}

Status Recovery::ProposeContinuation() {
  const std::string restore = "restore " + journal_.id;
  const std::string undo = "`etcd-warden recover --undo`";
  if (journal_.stage == Stage::kUndoing) {
    return {Code::kFailedPrecondition, "the undo of " + restore + " is not finished; run " + undo};
  }
  const std::string choice = DescribeChoice(options_);
  if (!choice.empty() && choice != journal_.choice) {
    return {Code::kFailedPrecondition,
            restore + " is not finished, and has another state than " + choice +
                "; continue it with `etcd-warden recover` alone, or go back with " + undo};
  }
  WARDEN_RETURN_IF_ERROR(FindParticipants(false));
  const Situation& situation = fleet_->situation();
  const bool old_works = std::ranges::any_of(situation.members, [&](const MemberFacts& each) {
    const LiveMember* live = situation.LiveOf(each);
    return live != nullptr && live->works &&
           situation.ViewOf(each)->cluster_id != plan_->cluster.id;
  });
  if (old_works && situation.now - journal_.updated > kInterruptionMax) {
    return {Code::kFailedPrecondition,
            restore + " was interrupted at " + Absolute(journal_.updated) +
                " UTC, and another cluster works now; end this restore with " + undo};
  }
  proposal_.way = kContinueWay;
  proposal_.reasons = {"A restore was interrupted in the stage \"" +
                       std::string(StageName(journal_.stage)) + "\"."};
  proposal_.action = "Continue " + restore + ".";
  AddLosses(situation, {.members = old_works ? decision_.members : std::vector<Assessment>()},
            *plan_, proposal_);
  proposal_.risks.clear();  // the operator has accepted them
  return {};
}

void Recovery::ProposeRecovery() {
  const Situation& situation = fleet_->situation();
  const bool is_stuck = IsUndoStuck();
  if ((journal_.is_unfinished() && !is_stuck) ||
      (journal_.stage == Stage::kDone && is_journal_behind_)) {
    proposal_ = Propose(situation, {.members = decision_.members}, options_, {});
    proposal_.findings.clear();
    if (const Status proposed = ProposeContinuation(); !proposed.ok()) Refuse(proposed);
    return;
  }
  Status planned;
  if (decision_.way == Way::kRestore) {
    Result<restore::Plan> plan =
        options_.plan ? *options_.plan : PlanFromBackups(situation, decision_, options_, tools_);
    planned = plan.status();
    if (plan.ok()) plan_ = *std::move(plan);
  }
  proposal_ = Propose(situation, decision_, options_, plan_);
  participants_ = decision_.to_restore;
  if (is_stuck && (proposal_.changes() || !proposal_.obstacles.empty())) {
    proposal_.findings.push_back("The undo of restore " + journal_.id +
                                 " cannot be finished, because old data is missing. Data that it "
                                 "has moved to *.restore-* is kept there, and is not used.");
  }
  if (!planned.ok()) Refuse(planned);
}

void Recovery::ProposeUndo() {
  proposal_ = Propose(fleet_->situation(), {.members = decision_.members}, options_, {});
  proposal_.findings.clear();
  const bool is_undone = journal_.stage == Stage::kUndone && !is_journal_behind_;
  if (journal_.stage == Stage::kPrepared || is_undone) {
    return Refuse({Code::kNotFound,
                   "no machine has a restore of all members that can be undone; for a restore of "
                   "one member, run `etcd-warden restore undo` on its machine"});
  }
  if (const Status checked = CheckUndo(); !checked.ok()) return Refuse(checked);
  proposal_.way = kUndoWay;
  proposal_.action = "Undo restore " + journal_.id + ": put the old data back on each member.";
  if (journal_.stage >= Stage::kStarting) {
    proposal_.losses = {"The writes to the restored cluster since " + Absolute(plan_->created) +
                        " UTC are left out. Their files are kept."};
  }
  proposal_.risks = {"The members get the faults back that they had before the restore."};
}

Status Recovery::Remaining() const {
  if (proposal_.obstacles.empty()) return {};
  return {Code::kFailedPrecondition, proposal_.obstacles.front()};
}

// The operator can have read the plan for a long time.
Status Recovery::CheckNothingHasChanged() {
  if (options_.names_state()) return {};
  WARDEN_RETURN_IF_ERROR(
      Fleet::ForAll(participants_, [&](std::size_t i) { return Refresh(*fleet_, i); }));
  for (const std::size_t i : participants_) {
    const MemberFacts& member = fleet_->member(i);
    const LiveMember* live = member.view.Find(member.member);
    const Condition before = decision_.members[i].condition;
    if (live == nullptr || !live->works || before == Condition::kLost ||
        before == Condition::kWorks)
      continue;
    return {Code::kAborted,
            member.Label() + " has begun to work, so nothing was changed; run the command again"};
  }
  return {};
}

Status Recovery::Rebuild(const Files::Path& scratch) {
  fleet_->Say("Read the data of " + fleet_->member(decision_.source).Label() + ", as a copy");
  WARDEN_ASSIGN_OR_RETURN(plan_, PlanFromMember(*fleet_, decision_, options_, scratch, tools_)
                                     .WithContext("no member was changed"));
  const std::int64_t revision = plan_->snapshot.revision;
  fleet_->Say("  it has revision " + std::to_string(revision));
  if (decision_.state && decision_.state->revision > revision) {
    fleet_->Say("The backups have a later revision, so they are used");
    Result<restore::Plan> later = PlanFromBackups(fleet_->situation(), decision_, options_, tools_);
    if (!later.ok()) fleet_->Say("  RISK they cannot be used: " + later.error().message());
    if (later.ok() && later->snapshot.revision > revision) plan_ = *std::move(later);
  }
  proposal_.kept_revision = plan_->snapshot.revision;
  return {};
}

Status Recovery::RestoreAll() {
  Stages stages(*fleet_, options_, tools_);
  if (proposal_.way != kContinueWay) {
    WARDEN_ASSIGN_OR_RETURN(const auto scratch,
                            TemporaryDirectory::Create(tools_.files, ScratchDirectory()));
    if (decision_.way == Way::kRebuild) WARDEN_RETURN_IF_ERROR(Rebuild(scratch->path()));
    const restore::Plan& plan = plan_.value();
    journal_ = {.id = plan.id,
                .updated = journal_.updated + Milliseconds(1),
                .cluster_id = plan.cluster.id,
                .old_cluster_id = plan.snapshot.cluster_id,
                .plan = DumpJson(restore::ToJson(plan)),
                .choice = DescribeChoice(options_)};
    const Files::Path snapshot = options_.plan && !options_.source.source.empty()
                                     ? options_.source.source
                                     : plan.snapshot.file;
    WARDEN_RETURN_IF_ERROR(stages.Distribute(participants_, decision_, snapshot, journal_)
                               .WithContext("no member was changed"));
    WARDEN_RETURN_IF_ERROR(CheckNothingHasChanged());
  }
  if (const Status adopted = AdoptPlan(plan_.value(), options_, tools_); !adopted.ok()) {
    fleet_->Say("RISK the backup directory does not know the new cluster: " + adopted.message());
  }
  return WithWaysOn(stages.Restore(participants_, decision_, journal_));
}

Status Recovery::Execute() {
  if (!proposal_.changes()) return Remaining();
  Stages stages(*fleet_, options_, tools_);
  if (proposal_.way == kUndoWay) return stages.Undo(participants_, journal_);
  Indexes changed = participants_;
  if (!changed.empty()) {
    WARDEN_RETURN_IF_ERROR(RestoreAll());
  } else {
    WARDEN_RETURN_IF_ERROR(stages.Start(decision_.to_start));
    WARDEN_RETURN_IF_ERROR(stages.Replace(decision_));
    for (std::size_t i = 0; i < decision_.members.size(); ++i) {
      const bool is_reached = fleet_->member(i).machine.has_value();
      const bool is_replaced = std::ranges::count(decision_.to_replace, i) > 0;
      const bool is_started = std::ranges::count(decision_.to_start, i) > 0;
      const bool was_running = decision_.members[i].condition <= Condition::kRuns;
      if (is_replaced || is_started || (is_reached && was_running && Remaining().ok())) {
        changed.push_back(i);
      }
    }
    WARDEN_RETURN_IF_ERROR(stages.AwaitMembers(changed));
  }
  WARDEN_RETURN_IF_ERROR(stages.TakeBackup(changed.front())
                             .WithContext("the cluster works, but it has no new backup"));
  return Remaining();
}

Status ReplaceRemotely(const std::string& member, bool replaces_good_data,
                       const std::function<Status()>& confirm, const Options& options,
                       const std::string& version, const Tools& tools) {
  WARDEN_ASSIGN_OR_RETURN(const auto fleet, Fleet::Create(options, version, tools));
  WARDEN_RETURN_IF_ERROR(Survey(*fleet, options, tools, member));
  const std::vector<MemberFacts>& all = fleet->situation().members;
  const auto found = std::ranges::find_if(all, [&](const MemberFacts& each) {
    return each.machine || each.Label() == member || FormatId(each.member.id) == member;
  });
  if (found == all.end()) {
    return {Code::kInvalidArgument, "the cluster has no member " + member + "; add --host " +
                                        member + "=SSH-TARGET for a member that was removed"};
  }
  Request request{
      .step = Step::kPreviewReplace, .ignored = options.ignored, .is_forced = replaces_good_data};
  for (const MemberFacts& each : all) {
    if (&each != &*found) request.members.push_back(each.member);
  }
  request.members.push_back(found->member);
  const auto index = static_cast<std::size_t>(found - all.begin());
  if (options.is_preview || confirm) {
    WARDEN_RETURN_IF_ERROR(fleet->Ask(index, request, {.shows_steps = true}).status());
  }
  if (options.is_preview) return {};
  if (confirm) WARDEN_RETURN_IF_ERROR(confirm());
  request.step = Step::kReplace;
  return fleet->Ask(index, request, {.shows_steps = true}).status();
}

}  // namespace warden::recover
