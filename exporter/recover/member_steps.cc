#include "exporter/recover/member_steps.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include "exporter/base/log.h"
#include "exporter/base/shell_word.h"
#include "exporter/machine/supervised_node.h"
#include "exporter/recover/inspection.h"
#include "exporter/restore/check/reference.h"
#include "exporter/restore/undo.h"

namespace warden::recover {
namespace {

constexpr const char* kManifests = "/etc/kubernetes/manifests";

// Calls the action for the local member. `journal` may be empty.
Status WithMember(const MemberSteps& steps, const restore::Journal& journal,
                  const std::function<Status(restore::MemberRun&)>& action) {
  WARDEN_RETURN_IF_ERROR(restore::CheckWriter(journal));
  const Env& env = steps.env;
  const auto probes = machine::MakeNodeProbes(steps.access.tls, "crictl", env.clock);
  const machine::NodeContext node_context{env, *probes, steps.timeout};
  WARDEN_ASSIGN_OR_RETURN(
      const auto node,
      journal.procedure.is_null()
          ? machine::OpenNode(steps.etcd, machine::MachineOptions(kManifests), node_context)
          : machine::ReopenNode(journal.procedure, node_context));
  restore::MemberRun member{.node = *node, .env = env, .journal = journal};
  return action(member);
}

Result<restore::Plan> PlanOf(const AgentRequest& request) {
  return restore::ParsePlan(request.journal ? request.journal->plan : "");
}

// Returns this host's newest journal for the plan, or a journal without an ID if there is none.
Result<restore::Journal> FindRun(const MemberSteps& steps, const AgentRequest& request) {
  WARDEN_ASSIGN_OR_RETURN(const restore::Plan plan, PlanOf(request));
  auto journals = restore::FindJournals(steps.env.files, steps.etcd.data_dir);
  if (journals.status().code() == Code::kNotFound) return restore::Journal();
  if (!journals.ok()) return journals.error();
  const auto own = std::ranges::find(*journals, plan.id, &restore::Journal::plan_id);
  return own == journals->end() ? restore::Journal() : std::move(*own);
}

Result<restore::RunOptions> RunOf(const MemberSteps& steps, const AgentRequest& request) {
  restore::RunOptions run;
  WARDEN_ASSIGN_OR_RETURN(run.plan, PlanOf(request));
  WARDEN_ASSIGN_OR_RETURN(run.member, restore::ChooseMember(run.plan, request.member.name));
  run.snapshot = steps.snapshot;
  run.ignored = request.ignored;
  return run;
}

// The lock is optional, so that a restored member can start even if the lock file is not writable.
Result<std::unique_ptr<FileLock>> LockIf(bool is_needed, const MemberSteps& steps) {
  if (!is_needed) return std::unique_ptr<FileLock>();
  return restore::LockRuns(steps.env.files, steps.etcd.data_dir, steps.etcd.wal_dir);
}

// Whether the paths, which need not exist yet, are on one file system. Assumes so if unknown.
bool ShareDisk(Files& files, const Files::Path& one, const Files::Path& other) {
  const auto first = files.Device(machine::NearestDirectory(files, one));
  const auto second = files.Device(machine::NearestDirectory(files, other));
  return !first.ok() || !second.ok() || *first == *second;
}

restore::PlacementOptions PlacementOf(const MemberSteps& steps, bool is_preview) {
  restore::PlacementOptions placement{.is_preview = is_preview, .notes_choice = false};
  if (steps.etcd.supervisor) placement.etcd = steps.etcd;
  return placement;
}

}  // namespace

Status MemberSteps::Start() const {
  return WithMember(*this, {}, [](restore::MemberRun& member) {
    member.node.StartManager();
    return member.node.Start();
  });
}

Status MemberSteps::ShowLog() const {
  return WithMember(*this, {}, [&](restore::MemberRun& member) {
    for (const std::string& line : member.node.DescribeLog()) env.progress.Note(line);
    return Status();
  });
}

Status MemberSteps::Preview(const AgentRequest& request) const {
  // An unknown peer URL is reported as etcd's default, which k0s never uses.
  if (etcd.distribution == machine::kK0s && MemberOf(etcd).peer_urls == MemberOf({}).peer_urls) {
    return Refusal("k0s has not run at this host's address yet, so its peer URL is unknown",
                   "run `systemctl start " + ShellWord(etcd.source) + "` there, and try again");
  }
  WARDEN_ASSIGN_OR_RETURN(restore::RunOptions run, RunOf(*this, request));
  WARDEN_ASSIGN_OR_RETURN(restore::Journal journal, FindRun(*this, request));
  if (journal.is_over()) journal = {};
  if (request.step == Step::kPreview && ShareDisk(env.files, snapshot, etcd.data_dir)) {
    run.incoming_bytes = run.plan.snapshot.size_bytes;
  }
  return WithMember(*this, journal, [&](restore::MemberRun& member) {
    WARDEN_RETURN_IF_ERROR(restore::PlaceMember(run, PlacementOf(*this, true), env));
    WARDEN_RETURN_IF_ERROR(restore::PreviewMember(run, env));
    return restore::CheckNode(run, member);
  });
}

Status MemberSteps::Advance(const AgentRequest& request) const {
  const Stage stage = request.stage;
  WARDEN_ASSIGN_OR_RETURN(restore::RunOptions run, RunOf(*this, request));
  WARDEN_ASSIGN_OR_RETURN(restore::Journal journal, FindRun(*this, request));
  if (stage == Stage::kPrepared && journal.state == restore::RunState::kUndone) journal = {};
  const bool needs_place = stage == Stage::kPrepared || stage == Stage::kSwapping;
  if (needs_place && !journal.ended_well()) {
    WARDEN_RETURN_IF_ERROR(restore::PlaceMember(run, PlacementOf(*this, false), env));
  }
  const bool can_write = stage == Stage::kPrepared || !journal.id.empty();
  WARDEN_ASSIGN_OR_RETURN(const auto lock, LockIf(can_write && !journal.ended_well(), *this));
  // A member that is not in the plan can still serve the old data.
  if (stage == Stage::kSwapping && !journal.is_swapped()) {
    WARDEN_RETURN_IF_ERROR(restore::CheckOldMembersAreDown(run, env));
  }
  return WithMember(*this, journal, [&](restore::MemberRun& member) {
    if (stage == Stage::kStarting) member.node.StartManager();
    return restore::RunStage(stage, run, member);
  });
}

Status MemberSteps::Check(const AgentRequest& request) const {
  WARDEN_ASSIGN_OR_RETURN(const restore::Plan plan, PlanOf(request));
  const Files::Path plan_file = snapshot.parent_path() / "plan.json";
  WARDEN_RETURN_IF_ERROR(WriteAtomically(env.files, plan_file, request.journal->plan));
  // The plan has the expected hash. After a revision bump, it must be computed from the snapshot.
  // The first stage has verified that file, and later damage could only make the check fail.
  const restore::ReferenceOptions options{.plan_file = plan_file.string(),
                                          .snapshot_file = plan.bump ? snapshot.string() : "",
                                          .is_verified = true};
  WARDEN_ASSIGN_OR_RETURN(const restore::Reference reference, restore::LoadReference(options, env));
  const auto cluster = etcd::MakeCluster(access, env.clock);
  const auto reads = etcd::MakeReads(access, env.clock);
  const Findings report = restore::CompareWithReference(
      reference, {.env = env, .cluster = *cluster, .reads = *reads, .wanted_hash = {}},
      env.After(timeout), env.progress);
  for (const Finding& each : report) {
    const std::string line = "check " + each.subject + ": " +
                             std::string(restore::VerdictName(each.severity)) + ": " + each.found;
    env.progress.Step(line);
  }
  if (AllOk(report)) return {};
  if (env.stop.stop_requested()) return {Code::kCancelled, "interrupted"};
  return Refusal("the check failed: " + FirstProblem(report));
}

Status MemberSteps::PreviewUndo(const AgentRequest& request) const {
  WARDEN_ASSIGN_OR_RETURN(const restore::Journal journal, FindRun(*this, request));
  if (journal.id.empty() && request.has_restored_data) {
    return Refusal("the restore journal for " + etcd.data_dir.string() +
                   " is missing, so the old data cannot be located");
  }
  if (journal.id.empty() || journal.state == restore::RunState::kUndone) return {};
  if (etcd.supervisor) {
    WARDEN_RETURN_IF_ERROR(etcd.supervisor->Execute(machine::Control::kCheckStop).status());
  }
  const auto probes = machine::MakeNodeProbes({}, "crictl", env.clock);
  return restore::UndoLastRestore({.data_dir = etcd.data_dir, .id = journal.id, .is_preview = true},
                                  *probes, env)
      .status();
}

Status MemberSteps::Undo(const AgentRequest& request, bool was_running) const {
  WARDEN_ASSIGN_OR_RETURN(const restore::Journal journal, FindRun(*this, request));
  if (request.undo_stage == restore::UndoStage::kRevert && journal.is_swapped()) return {};
  WARDEN_ASSIGN_OR_RETURN(const auto lock, LockIf(!journal.id.empty(), *this));
  return WithMember(*this, journal, [&](restore::MemberRun& member) {
    member.was_running = was_running;
    return restore::RunUndoStage(request.undo_stage, member);
  });
}

}  // namespace warden::recover
