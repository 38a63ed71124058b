#include "exporter/restore/stages.h"

#include <algorithm>

#include "exporter/restore/run/moves.h"

namespace warden::restore {
namespace {

constexpr const char* kServedStep = "etcd healthy";

bool HasStep(const RunNotes& notes, const std::string& step) {
  return std::ranges::count(notes.steps, step, &RunNotes::Step::step) > 0;
}

Result<machine::RestoredMember> RestoredMemberOf(const RunOptions& run) {
  const MemberDirectories* place = run.plan.PlaceOf(run.member);
  if (place == nullptr) {
    return Status(Code::kInvalidArgument, "the plan has no member \"" + run.member + "\"");
  }
  return machine::RestoredMember{.name = place->name,
                                 .data_dir = place->data_dir,
                                 .wal_dir = place->wal_dir,
                                 .target = run.plan.target,
                                 .members = run.plan.cluster.members,
                                 .initial_cluster = run.plan.InitialCluster()};
}

Status PrepareStage(const RunOptions& run, MemberRun& member) {
  Journal& journal = member.journal;
  if (journal.ended_well()) return {};
  WARDEN_ASSIGN_OR_RETURN(const machine::RestoredMember restored, RestoredMemberOf(run));
  WARDEN_RETURN_IF_ERROR(member.node.CheckRestore(restored).status());
  WARDEN_ASSIGN_OR_RETURN(journal, member.steps.prepare(run, member.env));
  if (!journal.procedure.is_null()) return {};
  journal.procedure = member.node.BeginRestore(journal.id);
  return RunNotes().Save(member);
}

Status SwapStage(const RunOptions& run, MemberRun& member) {
  if (member.journal.is_swapped()) return {};
  // Check again, because etcd may have been restarted since it was stopped.
  WARDEN_RETURN_IF_ERROR(member.node.CheckStopped(DatabasesOf(member.journal)));
  WARDEN_RETURN_IF_ERROR(member.steps.swap(member.journal, run.plan, member.env));
  return RecordStep(member, "swapped");
}

Status StopNode(MemberRun& member) {
  return member.node.StopWithClients(DatabasesOf(member.journal), member.while_stopping);
}

Status RevertUndo(MemberRun& member) {
  Journal& journal = member.journal;
  if (journal.is_swapped()) return {};
  if (journal.moves.empty()) {
    return {Code::kFailedPrecondition, "the restored data was never swapped in on this host"};
  }
  WARDEN_RETURN_IF_ERROR(StopNode(member));
  return Redo(journal, member.env);
}

}  // namespace

std::string_view StageName(Stage stage) {
  constexpr std::array<std::string_view, 9> kNames = {"prepared", "stopping", "swapping",
                                                      "starting", "checking", "resuming",
                                                      "done",     "undoing",  "undone"};
  return kNames.at(static_cast<std::size_t>(stage));
}

std::string_view UndoStageName(UndoStage stage) {
  constexpr std::array<std::string_view, 4> kNames = {"stop", "put-back", "start", "revert"};
  return kNames.at(static_cast<std::size_t>(stage));
}

Status CheckNode(const RunOptions& run, const MemberRun& member) {
  WARDEN_ASSIGN_OR_RETURN(const machine::RestoredMember restored, RestoredMemberOf(run));
  WARDEN_ASSIGN_OR_RETURN(const auto notes, member.node.CheckRestore(restored));
  for (const std::string& note : notes) member.env.progress.Step("note: " + note);
  return {};
}

Status RunStage(Stage stage, const RunOptions& run, MemberRun& member) {
  if (stage == Stage::kPrepared) return PrepareStage(run, member);
  Journal& journal = member.journal;
  if (journal.state >= RunState::kUndoing) {
    return {Code::kFailedPrecondition, "restore " + journal.id + " was undone on this host"};
  }
  switch (stage) {
    case Stage::kStopping:
      WARDEN_RETURN_IF_ERROR(StopNode(member));
      return RecordStep(member, "stopped");
    case Stage::kSwapping:
      return SwapStage(run, member);
    case Stage::kStarting:
      WARDEN_RETURN_IF_ERROR(member.node.Start());
      WARDEN_RETURN_IF_ERROR(member.node.AwaitStart());
      return RecordStep(member, "etcd started");
    case Stage::kChecking: {
      WARDEN_ASSIGN_OR_RETURN(const machine::RestoredMember restored, RestoredMemberOf(run));
      WARDEN_RETURN_IF_ERROR(member.node.AwaitQuorum(restored));
      return RecordStep(member, kServedStep);
    }
    case Stage::kResuming:
      WARDEN_RETURN_IF_ERROR(member.node.StartClients());
      WARDEN_RETURN_IF_ERROR(RecordStep(member, "control plane started"));
      // A member that has lost its journal can still run, but it gets no report.
      return journal.id.empty() ? Status() : Finish(journal, member.env);
    default:
      return {Code::kInternal, "a restore has no stage " + std::string(StageName(stage))};
  }
}

Status RunUndoStage(UndoStage stage, MemberRun& member) {
  Journal& journal = member.journal;
  WARDEN_RETURN_IF_ERROR(CheckWriter(journal));
  switch (stage) {
    case UndoStage::kStop:
      if (!journal.has_moved_data()) return {};
      WARDEN_RETURN_IF_ERROR(CheckOldIsKept(member.env.files, journal));
      return StopNode(member);
    case UndoStage::kPutBack:
      return journal.has_moved_data() ? Undo(journal, member.env) : Status();
    case UndoStage::kStart:
      WARDEN_RETURN_IF_ERROR(member.node.Reinstate(member.was_running));
      // The new data is removed after the restart, so that a failed removal causes no downtime.
      if (journal.id.empty()) return {};
      return Undo(journal, member.env).WithContext("remove the new data");
    case UndoStage::kRevert:
      break;
  }
  return RevertUndo(member);
}

RunNotes RunNotes::Of(const Journal& journal) {
  return ReadRecord<RunNotes>(ParsedJson(journal.procedure))
      .IgnoreError("a restore without a node has no notes")
      .value_or(RunNotes());
}

Status RunNotes::Save(MemberRun& member) const {
  if (member.journal.procedure.is_null()) return {};
  member.journal.procedure.update(WriteRecord(*this));
  return SaveJournal(member.env.files, member.journal);
}

void RunNotes::ListFields(RecordFields& fields) {
  fields("seen_down", seen_down);
  fields("peers_stopped", peers_stopped);
  fields("steps", steps);
}

Status RecordStep(MemberRun& member, const std::string& step) {
  RunNotes notes = RunNotes::Of(member.journal);
  if (HasStep(notes, step)) return {};
  notes.steps.push_back({.step = step, .at = member.env.clock.Now()});
  return notes.Save(member);
}

bool HasServed(const Journal& journal) {
  return HasStep(RunNotes::Of(journal), kServedStep);
}

}  // namespace warden::restore
