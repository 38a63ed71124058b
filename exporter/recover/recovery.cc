#include "exporter/recover/recovery.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/etcd/membership.h"
#include "exporter/recover/api_server_check.h"
#include "exporter/recover/backup_records.h"
#include "exporter/recover/backup_setup.h"
#include "exporter/recover/daemon_store.h"
#include "exporter/recover/dry_run.h"
#include "exporter/recover/handover.h"
#include "exporter/recover/inspection.h"
#include "exporter/recover/manual_restore.h"
#include "exporter/recover/repair.h"
#include "exporter/recover/restore_progress.h"
#include "exporter/recover/stages.h"
#include "exporter/recover/survey.h"
#include "exporter/restore/run/apart.h"
#include "exporter/restore/run/preflight.h"

namespace warden::recover {
namespace {

// After this long, a cluster that works again has probably been repaired manually.
constexpr Seconds kInterruptionMax{3600};
// The old data still has its problems, so the members may never become healthy on it.
constexpr Seconds kWaitAfterUndo{30};
constexpr const char* kContinueStrategy = "continue";
constexpr const char* kUndoStrategy = "undo";

std::vector<std::string> ChoiceArguments(const Options& options) {
  if (options.plan) return {"--plan", options.plan->id};
  const recovery_point::Request& source = options.source;
  std::vector<std::string> words;
  const auto add = [&](const char* flag, const std::string& value) {
    if (!value.empty()) words.insert(words.end(), {flag, value});
  };
  add("--from", source.source);
  add("--at-time", source.target.time);
  if (source.target.revision) add("--at-revision", std::to_string(*source.target.revision));
  add("--from-member", options.from_member);
  return words;
}

// Compared with stored journals, so the quoting must not change.
std::string DescribeChoice(const Options& options) {
  std::vector<std::string> words = ChoiceArguments(options);
  if (!words.empty() && words[0] == "--from") words[1] = ShellWord(words[1]);
  return Join(words, " ");
}

// The stages stop only the members of the plan, and swap no data while an old member listens.
Status CheckNoOldMemberStays(const ClusterSurvey& survey, const restore::Plan& plan) {
  const Members planned = ParseMembers(plan.InitialCluster());
  for (const Member& old : plan.snapshot.members) {
    const auto reaches_it = [&](const MemberFacts& each) {
      return std::ranges::find_first_of(old.peer_urls, each.view.listening) != old.peer_urls.end();
    };
    // A member that has switched between http and https has another URL, but the same address.
    const auto has_address = [&](const Member& each) {
      return std::ranges::find_first_of(each.peer_urls, old.peer_urls, {}, etcd::AddressOf,
                                        etcd::AddressOf) != each.peer_urls.end();
    };
    if (FindIn(planned, old) != nullptr || std::ranges::any_of(planned, has_address)) continue;
    if (std::ranges::none_of(survey.members, reaches_it)) continue;
    return Refusal("something is still listening on " + Join(old.peer_urls, ",") +
                       ", where the snapshot had a member that is not in the new cluster",
                   "stop it, or add --ignore peers-down if it belongs to another cluster");
  }
  return {};
}

Invocation UndoCommand() {
  return {"recover", {"--undo"}};
}

}  // namespace

Result<std::unique_ptr<Recovery>> Recovery::Open(const Options& options, const std::string& version,
                                                 const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(std::unique_ptr<AgentPool> agents,
                          AgentPool::Create(options, version, env));
  auto recovery = std::make_unique<Recovery>(options, env, std::move(agents));
  ClusterSurvey& survey = recovery->agents_->survey();
  recovery->backups_.List(survey);
  const WallTime surveyed_at = env.clock.Now();
  WARDEN_RETURN_IF_ERROR(SurveyCluster(*recovery->agents_, options, env));
  WARDEN_RETURN_IF_ERROR(recovery->control_plane_.Inspect());
  if (env.stop.stop_requested()) return Status(Code::kCancelled, "interrupted");
  IdentifyMembers(survey.members);
  recovery->direct_store_.AddLoss(survey, surveyed_at);
  // The hosts of a migration never had the data of these backups, so they have not lost it.
  if (options.plan && restore::StandsApart(*options.plan)) survey.loss.reset();
  recovery->decision_ = {.members = AssessMembers(survey, ListCopies(survey))};
  recovery->FindJournal();
  return recovery;
}

Recovery::Recovery(const Options& options, const Env& env, std::unique_ptr<AgentPool> agents)
    : options_(options),
      env_(env),
      agents_(std::move(agents)),
      direct_store_(options, env),
      backups_(options.daemon && !options.cluster.backup
                   ? static_cast<BackupStore&>(*options.daemon)
                   : direct_store_),
      planner_(*agents_, backups_, options, env) {}

void Recovery::FindJournal() {
  std::vector<Journal> all;
  for (const MemberFacts& each : agents_->survey().members) {
    if (each.host_facts && each.host_facts->journal) all.push_back(*each.host_facts->journal);
  }
  if (all.empty()) return;
  const std::string id = std::ranges::max(all, {}, &Journal::updated).id;
  std::erase_if(all, [&](const Journal& each) { return each.id != id; });
  journal_ = std::ranges::max(all, {}, &Journal::stage);
  is_journal_behind_ = std::ranges::any_of(all, &Journal::is_unfinished);
}

Status Recovery::FindParticipants(bool is_undo) {
  WARDEN_ASSIGN_OR_RETURN(plan_, restore::ParsePlan(journal_.plan));
  const std::vector<MemberFacts>& all = agents_->survey().members;
  const Members planned = ParseMembers(plan_->InitialCluster());
  std::size_t gone = 0;
  for (const Member& member : planned) {
    const auto found = std::ranges::find_if(
        all, [&](const MemberFacts& each) { return each.member.name == member.name; });
    const bool is_reached = found != all.end() && found->host_facts;
    if (is_reached && found->host_facts->journal && found->host_facts->journal->id == journal_.id) {
      participants_.push_back(static_cast<std::size_t>(found - all.begin()));
      continue;
    }
    if (is_undo && found != all.end() && (found->is_gone || is_reached)) continue;
    // Once the new members have started, a quorum of them can finish the restore.
    if (found != all.end() && found->is_gone && journal_.stage >= Stage::kStarting &&
        2 * ++gone < planned.size()) {
      continue;
    }
    const std::string why = is_reached || found == all.end() || found->is_gone
                                ? "the host is gone, or has lost its journal"
                                : found->failure.message();
    Remedy remedy = "fix access to it, or ";
    if (journal_.stage < Stage::kStarting || gone > 0) {
      remedy = remedy.Then({"roll back with ", UndoCommand(), ", and "});
    }
    return {Code::kUnavailable,
            fmt::format("restore {} needs {}: {}", journal_.id, member.name, why),
            remedy.Then("add --gone " + member.name + " if the host is lost")};
  }
  return {};
}

Status Recovery::CheckUndo() {
  WARDEN_RETURN_IF_ERROR(FindParticipants(true));
  return RestoreCoordinator(*agents_, options_, env_).CheckUndo(participants_, journal_);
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
  const std::string interrupted = restore + " was interrupted at " + Absolute(journal_.updated);
  const Remedy cancel("cancel this restore with ", UndoCommand());
  if (journal_.stage == Stage::kUndoing) {
    return Refusal("the undo of " + restore + " is not finished", {"run ", UndoCommand()});
  }
  const std::string choice = DescribeChoice(options_);
  if (!choice.empty() && choice != journal_.choice) {
    return Refusal(restore + " is not finished, and has another state than " + choice,
                   AdviseContinueOrUndo(journal_));
  }
  WARDEN_RETURN_IF_ERROR(FindParticipants(false));
  const ClusterSurvey& survey = agents_->survey();
  const bool old_works = std::ranges::any_of(survey.members, [&](const MemberFacts& each) {
    return survey.Works(each) && survey.ViewOf(each)->cluster_id != plan_->cluster.id &&
           survey.LiveOf(each)->revision > 1;
  });
  const bool is_old = survey.now - journal_.updated > kInterruptionMax;
  const bool is_swapped = IsSwapped(survey, journal_);
  if (is_old && is_swapped && !old_works && !choice.empty()) {
    return Refusal(interrupted + ", and is not finished",
                   {"finish it with ", {"recover"}, ", and then run this command again"});
  }
  const std::vector<std::string> ahead = DescribeWritesAhead(survey, *plan_);
  // A source such as "latest" referred to different data when the restore began.
  if (is_old && (old_works || (!is_swapped && !ahead.empty()))) {
    const char* since =
        old_works ? "the members are now serving different data" : "newer data exists";
    return Refusal(interrupted + ", and " + since, cancel);
  }
  proposal_.strategy = kContinueStrategy;
  proposal_.reasons = {"A restore was interrupted in the stage \"" +
                       std::string(StageName(journal_.stage)) + "\"."};
  proposal_.action = "Continue " + restore + ".";
  AddPlan(survey, *plan_, proposal_);
  proposal_.AddStep("Keep the *.pre-restore-* directories until you know that no data is missing.");
  proposal_.losses = {
      (is_swapped ? "The restore started from revision " : "The cluster goes back to revision ") +
      std::to_string(plan_->RestoredFacts().revision) + ", as originally planned."};
  std::ranges::copy(ahead, std::back_inserter(proposal_.losses));
  if (old_works) {
    proposal_.losses.emplace_back(
        "The old cluster is still accepting writes, all of which will be lost.");
  }
  if (!choice.empty() || (!old_works && ahead.empty())) return {};
  if (!journal_.choice.empty()) {
    if (!old_works && !HasWorkedSinceStop(survey, journal_)) return {};
    return Refusal(restore + " is not finished, and would discard writes to the old cluster",
                   AdviseContinueOrUndo(journal_));
  }
  return Refusal(restore + " is not finished, and the old cluster has been running since", cancel);
}

Status Recovery::PreviewRestore() {
  const restore::Plan& plan = plan_.value();
  if (!restore::StandsApart(plan) &&
      std::ranges::count(options_.ignored, restore::kPeersDown) == 0) {
    WARDEN_RETURN_IF_ERROR(CheckNoOldMemberStays(agents_->survey(), plan));
  }
  participants_ = decision_.to_restore;
  std::erase_if(participants_, [&](std::size_t i) { return !agents_->member(i).host_facts; });
  journal_ = {.id = plan.id,
              .updated = journal_.updated + Milliseconds(1),
              .cluster_id = plan.cluster.id,
              .old_cluster_id = plan.snapshot.cluster_id,
              .plan = DumpJson(restore::ToJson(plan)),
              .choice = DescribeChoice(options_),
              .arguments = ChoiceArguments(options_)};
  return RestoreCoordinator(*agents_, options_, env_)
      .Preview(control_plane_.WithoutEmptyNodes(participants_), decision_, journal_);
}

Status Recovery::CheckReadiness() {
  WARDEN_ASSIGN_OR_RETURN(const Indexes members,
                          DryRunAllStrategies(*agents_, decision_, options_, env_));
  const ClusterSurvey& survey = agents_->survey();
  (survey.needs_handover ? AddHandoverReadiness : AddReadiness)(survey, members, proposal_);
  return {};
}

Status Recovery::PlanWithFiles() {
  WARDEN_RETURN_IF_ERROR(planner_.Run());
  if (!planner_.plan()) return {};
  WARDEN_ASSIGN_OR_RETURN(const bool has_other_etcd, control_plane_.ChooseFiles(planner_));
  return has_other_etcd ? planner_.Run() : Status();
}

Status Recovery::ProposeNewRecovery() {
  WARDEN_RETURN_IF_ERROR(control_plane_.blocker());
  const Status planned = PlanWithFiles();
  const Status files = planned.ok() && planner_.plan() ? control_plane_.Check(planner_) : Status();
  // An interrupted check on a host must not be reported as a failed one.
  if (env_.stop.stop_requested()) return {Code::kCancelled, "interrupted"};
  decision_ = planner_.decision();
  if (planned.ok()) plan_ = planner_.plan();
  if (!planned.ok()) decision_.kept = {};
  std::optional<restore::Plan> shown = plan_;
  if (shown && control_plane_.has_checked_keys()) {
    // These remarks are only about the operator's host.
    std::erase_if(shown->remarks,
                  [](const Finding& each) { return each.subject == machine::kKubernetesSubject; });
  }
  proposal_ = Propose(agents_->survey(), decision_, options_.decision_options(), shown);
  if (!planned.ok()) proposal_.strategy = StrategyName(Strategy::kNone);
  WARDEN_RETURN_IF_ERROR(planned);
  if (plan_ && proposal_.changes() && agents_->survey().needs_handover) {
    return ProposeHandover(agents_->survey(), decision_, *plan_, env_, proposal_);
  }
  if (plan_ && proposal_.changes()) {
    WARDEN_RETURN_IF_ERROR(files);
    WARDEN_RETURN_IF_ERROR(PreviewRestore());
    if (!NeedsManualRestore(agents_->survey(), decision_)) return {};
    return ProposeManualRestore(agents_->survey(), decision_, *plan_, options_, env_, proposal_,
                                control_plane_.ListFiles());
  }
  const bool is_healthy = !proposal_.changes() && proposal_.blockers.empty();
  return is_healthy && options_.is_preview ? CheckReadiness() : Status();
}

Indexes Recovery::MembersToChange() const {
  return participants_.empty() ? decision_.to_replace : participants_;
}

void Recovery::AddWorkloadNotes() {
  if (!options_.workload || !proposal_.changes()) return;
  proposal_.notes.emplace_back(options_.workload->DescribeStop());
  const std::string lost = agents_->survey().LabelsOf(agents_->WithoutVolume(MembersToChange()));
  if (!lost.empty()) proposal_.notes.emplace_back("the PVCs of " + lost + " will be recreated");
  std::ranges::move(options_.workload->ListRisks(), std::back_inserter(proposal_.risks));
}

void Recovery::ProposeRecovery() {
  const bool is_stuck = IsUndoStuck();
  const std::string last_id = journal_.id;
  const bool is_abandoned =
      journal_.stage == Stage::kUndoing && IsUndoAbandoned(agents_->survey(), journal_);
  const bool is_open = (journal_.is_unfinished() && !is_stuck && !is_abandoned) ||
                       (journal_.stage == Stage::kDone && is_journal_behind_);
  const bool continues = is_open && !HasLostRestoredData(agents_->survey(), journal_);
  proposal_ = MakeFactsOnlyProposal(agents_->survey(), decision_);
  const Status proposed = continues ? ProposeContinuation() : ProposeNewRecovery();
  control_plane_.Describe(proposal_);
  if (is_stuck && (proposal_.changes() || !proposal_.blockers.empty())) {
    proposal_.findings.emplace_back(
        "The undo of restore " + last_id +
        " cannot be finished, because old data is missing. Data that it "
        "has moved to *.restore-* is kept there, and is not used.");
  }
  if (is_abandoned && !is_stuck && proposal_.changes()) {
    proposal_.findings.emplace_back("The undo of restore " + last_id +
                                        " was interrupted before it put old data back. The plan "
                                        "continues with the restored data; ",
                                    UndoCommand(), " would not.");
  }
  if (is_open && !continues && participants_.empty()) {
    proposal_.AddStep({"Run ", {"recover"}, " again to finish restore " + last_id + "."});
  }
  if (proposed.ok()) return AddWorkloadNotes();
  if (!proposal_.changes()) proposal_.losses.clear();
  proposal_.Refuse(proposed);
}

void Recovery::ProposeUndo() {
  proposal_ = MakeFactsOnlyProposal(agents_->survey(), decision_);
  const bool is_undone = journal_.stage == Stage::kUndone && !is_journal_behind_;
  if (journal_.stage == Stage::kPrepared || is_undone) {
    return proposal_.Refuse(
        Refusal("no host has a record of a cluster-wide restore that can be undone",
                {"for an earlier or single-member restore, stop etcd and run ",
                 {.command = "restore undo", .runs_elsewhere = true},
                 " on each host"}));
  }
  if (const Status checked = CheckUndo(); !checked.ok()) return proposal_.Refuse(checked);
  const ClusterSurvey& survey = agents_->survey();
  // Containers that were only guessed can have the journal of another project's restore.
  const bool is_of_backups = std::ranges::any_of(survey.states, [&](const BackupState& each) {
    return survey.lineage.AreRelated(each.history.cluster_id.value_or(0), journal_.cluster_id);
  });
  if (!options_.unconfirmed.ok() && !is_of_backups) return proposal_.Refuse(options_.unconfirmed);
  const Indexes later = FindLaterMembers(survey, participants_, plan_.value().cluster.id);
  const auto runs = [&](std::size_t i) {
    const MemberFacts& member = survey.members[i];
    return survey.Works(member) || (member.host_facts && member.host_facts->is_running);
  };
  if (std::ranges::any_of(later, runs)) {
    return proposal_.Refuse(Refusal("the restored cluster would continue on " +
                                        survey.LabelsOf(later) + ", where no old data is known",
                                    "stop etcd there, and run the command again"));
  }
  proposal_.strategy = kUndoStrategy;
  proposal_.action = "Undo restore " + journal_.id + ": put the old data back on each member.";
  proposal_.outcome = "The restore is undone.";
  if (journal_.stage < Stage::kSwapping) {
    proposal_.outcome = "The restore was cancelled. No data was replaced.";
    proposal_.action = "Cancel restore " + journal_.id + ", which has replaced no data.";
    return AddWorkloadNotes();
  }
  if (IsSwapped(survey, journal_)) {
    proposal_.losses = {DescribeUndoneWrites(survey, plan_.value())};
  }
  proposal_.risks = {
      "Any problems that the members had before the restore will return.",
      "Locks and leader keys revert to their state before the restore. If Patroni has failed over "
      "since, stop it on all nodes but the primary first, or the old primary leads again."};
  if (!later.empty()) {
    proposal_.risks.emplace_back("Keep etcd stopped on " + survey.LabelsOf(later) +
                                 ", which has the restored data.");
  }
  proposal_.AddStep(
      "The revision was rolled back, so restart every client that keeps a watch, cache or lock, "
      "including Kubernetes API servers, controllers, kubelets and Patroni.");
  proposal_.AddStep({"If another etcd-warden instance reports data loss after the undo, run ",
                     {.command = "backup adopt", .runs_elsewhere = true},
                     " there."});
  AddWorkloadNotes();
}

Json Recovery::ProposalJson() {
  Json json = ToJson(proposal_, agents_->survey(), decision_, env_.progress.printer());
  const bool has_point = proposal_.kept_revision && plan_ && plan_->point;
  json["recovery_point"] = has_point ? WriteRecord(*plan_->point) : Json();
  return json;
}

Status Recovery::CheckNoBlockers() const {
  if (proposal_.blockers.empty()) return {};
  return proposal_.blockers.front().WithCode(Code::kFailedPrecondition);
}

// The cluster may have changed while the operator was reading the plan.
Status Recovery::CheckNothingHasChanged() {
  WARDEN_RETURN_IF_ERROR(recovery_point::ConfirmLeaders(plan_.value().kept_leaders,
                                                        etcd::OptionsOf(options_.cluster), env_));
  // In this case, the plan already warned that all writes until the stop will be lost.
  const bool has_worked = std::ranges::any_of(
      participants_, [&](std::size_t i) { return agents_->survey().Works(agents_->member(i)); });
  if (has_worked && options_.decision_options().has_chosen()) return {};
  WARDEN_RETURN_IF_ERROR(AgentPool::ForAll(
      participants_, [&](std::size_t i) { return RefreshLiveView(*agents_, i); }));
  for (const std::size_t i : participants_) {
    const MemberFacts& member = agents_->member(i);
    const LiveMember* live = member.view.Find(member.member);
    // Unless the operator chose the source, the plan replaces a working cluster only if it is
    // empty.
    if (live == nullptr || !live->works || live->revision <= 1) continue;
    return {Code::kAborted, member.Label() + " started accepting writes, so nothing was changed",
            "run the command again"};
  }
  return {};
}

Status Recovery::RestoreAll() {
  RestoreCoordinator coordinator(*agents_, options_, env_);
  const restore::Plan& plan = plan_.value();
  if (proposal_.strategy != kContinueStrategy) {
    WARDEN_RETURN_IF_ERROR(control_plane_.RestoreFiles());
    WARDEN_RETURN_IF_ERROR(
        coordinator.Distribute(participants_, decision_, options_.SnapshotOf(plan), journal_)
            .WithContext("no member was changed"));
    WARDEN_RETURN_IF_ERROR(CheckNothingHasChanged());
    WARDEN_RETURN_IF_ERROR(control_plane_.ReplaceFiles());
  }
  BackupRecords(*agents_, options_, env_).RecordRestore(plan);
  Status done = coordinator.Restore(participants_, decision_, journal_);
  if (done.ok()) done = CheckKubernetes();
  if (done.ok()) done = coordinator.Finish(participants_, journal_);
  WARDEN_RETURN_IF_ERROR(
      done.AndRemedy({"run the same command again to continue, or roll back with ",
                      UndoCommandFor(agents_->survey(), plan)}));
  ResumeBackups();
  return {};
}

Status Recovery::CheckKubernetes() {
  const restore::Plan& plan = plan_.value();
  if (!plan.snapshot.holds_kubernetes) return {};
  WARDEN_ASSIGN_OR_RETURN(const std::vector<std::string> unchecked,
                          AwaitApiServers(*agents_, participants_, plan, options_));
  if (unchecked.empty()) {
    proposal_.outcome += " A Secret was read through each node's API server.";
    return {};
  }
  proposal_.outcome = "etcd is restored and running. Kubernetes was not checked on every node.";
  const NextStep check{"Read a Secret through each API server. This was not checked (" +
                       Join(unchecked, "; ") + ")."};
  proposal_.next_steps.insert(proposal_.next_steps.begin(), check);
  return {};
}

bool Recovery::IsAnotherClusterConfigured() const {
  if (!options_.take_backup || options_.workload || !plan_ || !restore::StandsApart(*plan_))
    return false;
  const LiveView configured =
      QueryCluster(etcd::OptionsOf(options_.cluster), env_.clock, env_.stop);
  return std::ranges::none_of(participants_, [&](std::size_t i) {
    const LiveMember* live = configured.Find(agents_->member(i).host_facts.value().member);
    return live != nullptr && live->responds;
  });
}

void Recovery::ResumeBackups() {
  if (options_.destination_arguments.empty()) return;
  const restore::Plan& plan = plan_.value();
  const Status described = RecordSuccessor(plan, options_, env_);
  if (!described.ok()) {
    agents_->Print("RISK the destination does not know the new cluster: " + described.message());
  }
  if (options_.daemon || control_plane_.has_nodes()) return;
  std::optional<std::uint64_t> replaced;
  if (!described.ok() || !restore::TakesOldPlace(plan)) replaced = plan.snapshot.cluster_id;
  const std::string workload = options_.workload ? options_.workload->Name() : "";
  proposal_.next_steps.push_back(
      SuggestBackupSetup(env_.files, workload, options_.destination_arguments, replaced));
}

Status Recovery::Undo() {
  const auto record = [&] { BackupRecords(*agents_, options_, env_).RecordUndo(plan_.value()); };
  WARDEN_RETURN_IF_ERROR(
      RestoreCoordinator(*agents_, options_, env_).Undo(participants_, journal_, record));
  Indexes started = participants_;
  std::erase_if(started, [&](std::size_t i) {
    const HostFacts& host_facts = agents_->member(i).host_facts.value();
    const bool was_running = host_facts.journal.value().was_running;
    if (journal_.stage >= Stage::kSwapping) return !was_running;
    return !host_facts.is_running && (!was_running || host_facts.data.state != DataState::kIntact);
  });
  const Milliseconds limit = std::min<Milliseconds>(options_.timeout, kWaitAfterUndo);
  const bool has_majority = 2 * started.size() > participants_.size();
  const bool works = has_majority && AwaitMembers(*agents_, started, limit, env_).ok();
  if (!works || started.size() < participants_.size()) {
    proposal_.next_steps.insert(proposal_.next_steps.begin(),
                                NextStep{{"Some members are unhealthy with the old data; ",
                                          {"recover"},
                                          " shows how to proceed."}});
  }
  // Otherwise the newest backup would be that of the undone restore.
  if (journal_.stage < Stage::kStarting || !options_.take_backup || IsAnotherClusterConfigured())
    return {};
  if (!works || !options_.take_backup().ok()) {
    proposal_.AddStep(
        "Take a backup once the cluster is healthy. Until then, \"latest\" may refer to the undone "
        "restore.");
  }
  return {};
}

Status Recovery::Execute() {
  if (!proposal_.changes()) return CheckNoBlockers();
  if (proposal_.strategy == kUndoStrategy) return Undo();
  if (plan_) BackupRecords(*agents_, options_, env_).PinSource(*plan_);
  if (proposal_.strategy == kHandoverStrategy) {
    return WriteHandover(plan_.value(), agents_->survey().distribution, options_, env_);
  }
  if (proposal_.strategy == kManualStrategy) {
    WARDEN_RETURN_IF_ERROR(WriteManualRestore(plan_.value(), options_, env_));
    ResumeBackups();
    return {};
  }
  WARDEN_RETURN_IF_ERROR(agents_->CreateLostVolumes(MembersToChange()));
  std::size_t working = 0;
  if (participants_.empty()) {
    WARDEN_ASSIGN_OR_RETURN(working, ExecuteRepair(*agents_, decision_, options_, env_));
  } else {
    WARDEN_RETURN_IF_ERROR(RestoreAll());
    working = participants_.front();
  }
  const auto take_backup = IsAnotherClusterConfigured() ? nullptr : options_.take_backup;
  WARDEN_RETURN_IF_ERROR(TakeBackup(*agents_, working, take_backup, env_.progress.printer())
                             .WithContext("etcd is running, but the new backup failed"));
  WARDEN_RETURN_IF_ERROR(CheckNoBlockers());
  return CheckNoProblemRemains(*agents_, working, env_);
}

}  // namespace warden::recover
