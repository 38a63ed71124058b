#include "exporter/restore/local_run.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/restore/peers.h"

namespace warden::restore {
namespace {

// A stage after which a run can end.
struct StopPoint {
  Stage stage;
  const char* name;
  const char* later;  // the later values of --stop-after
  const char* next;   // what the next run does
};
constexpr std::array<StopPoint, 3> kStopPoints = {{
    {Stage::kStopping, "stopped", ", or with --stop-after swapped or etcd",
     "waits until the other members are down, and then replaces the old data with the new data"},
    {Stage::kSwapping, "swapped", ", or with --stop-after etcd", "starts etcd on the new data"},
    {Stage::kStarting, "etcd", "",
     "waits until etcd is healthy, which needs a quorum of started members, and then starts the "
     "control plane"},
}};

std::string QuoteStopPoint(Stage stage) {
  return "\"" + std::string(UntilName(stage)) + "\"";
}

std::string DescribeNextRun(Stage stage, const MemberRun& member) {
  const StopPoint& point = *std::ranges::find(kStopPoints, stage, &StopPoint::stage);
  return fmt::format(
      "to continue, run the same command without --stop-after{}: it {}; `{}` undoes the restore",
      point.later, point.next, member.env.progress.printer()(UndoCommand(member.journal)));
}

machine::NodeContext NodeContextOf(const LocalOptions& options, const LocalContext& context) {
  return {context.env, context.probes, options.timeout};
}

std::string DescribeState(const MemberRun& member) {
  const Journal& journal = member.journal;
  const std::string text =
      member.node.DescribeParts() + "; the data of " + journal.data_dir.string() + " is ";
  if (!journal.has_moved_data()) return text + "the old data";
  if (journal.is_swapped()) return text + "the new data";
  return text + "partly replaced, as recorded in " + JournalPath(journal).string();
}

void ReportCaveats(const MemberRun& member) {
  const std::string caveats = member.node.DescribeDoubts();
  if (!caveats.empty()) member.env.progress.Step("note: " + caveats);
}

// Appends what happened after a failure to its message.
Status WithOutcome(const Status& failure, const std::string& outcome) {
  if (!failure.remedy().empty()) return failure.AndRemedy(outcome);
  return failure.WithCause(fmt::format("{}; {}", failure.cause(), outcome));
}

class LocalRun {
 public:
  LocalRun(const RunOptions& run, const LocalOptions& options, const LocalContext& context,
           MemberRun& member)
      : run_(run),
        options_(options),
        context_(context),
        member_(member),
        journal_(member.journal),
        peers_(run.plan, run.member, member, NodeContextOf(options, context)) {
    // Poll while stopping, because a peer that does not wait for this node may be down only
    // briefly.
    if (!options.peers_stopped) member.while_stopping = [this] { return peers_.Look(); };
  }

  Status Run() {
    WARDEN_RETURN_IF_ERROR(journal_.id.empty() ? Begin() : Continue());
    if (IsPastUntil()) return {};
    Status done = RunAfterPreparation();
    ReportCaveats(member_);
    if (done.ok() || choice_ == OperatorAnswer::kLeave) return done;
    if (choice_ == OperatorAnswer::kUndo || !HasServed(journal_)) return UndoAfter(done);
    return LeaveUnfinished(done.WithContext("etcd has served the new data, so nothing was undone"));
  }

 private:
  Status LeaveUnfinished(const Status& failure, const std::string& label = "") const {
    return WithOutcome(failure, label + DescribeState(member_))
        .AndRemedy({"run the same command again to continue, or undo the restore with ",
                    UndoCommand(journal_)});
  }

  Status Begin() {
    WARDEN_RETURN_IF_ERROR(CheckNode(run_, member_));
    WARDEN_RETURN_IF_ERROR(Ask("prepare: write the new data of " + run_.member + " next to " +
                               run_.plan.PlaceOf(run_.member)->data_dir.string() +
                               " and verify it; nothing is stopped for this step"));
    return RunStage(Stage::kPrepared, run_, member_);
  }

  // The previous run may have stopped the node, so a failure reports its current state.
  Status Continue() {
    Status failure = CheckNode(run_, member_);
    if (failure.ok()) {
      failure = RunStage(Stage::kPrepared, run_, member_);
      if (failure.ok()) return {};
      const auto journals = FindJournals(context_.env.files, journal_.data_dir);
      if (journals.ok() && !journals->empty() && journals->front().state == RunState::kUndone) {
        journal_ = journals->front();  // the preparation has discarded the new data
        return UndoAfter(failure);
      }
      failure = failure.WithContext("the new data could not be verified again");
    }
    return LeaveUnfinished(failure, fmt::format("the state of restore {} is: ", journal_.id));
  }

  // Says how far an earlier run has come, if that is beyond `until`.
  bool IsPastUntil() const {
    if (!options_.until || !journal_.is_swapped()) return false;
    const auto parts = member_.node.ListParts();
    const bool is_started = parts.ok() && parts->back().is_started;
    const Stage reached = is_started ? Stage::kStarting : Stage::kSwapping;
    if (*options_.until >= reached) return false;
    context_.env.progress.Step(
        "nothing was changed: restore " + journal_.id + " is already past step " +
        QuoteStopPoint(*options_.until) + ", and its last step was " + QuoteStopPoint(reached) +
        ": the new data is in " + journal_.data_dir.string() + ", and etcd " +
        (is_started ? "was" : "is not") + " started on it; " + DescribeNextRun(reached, member_));
    return true;
  }

  Status RunAfterPreparation() {
    for (const auto& [stage, title] : kStages) {
      if (stage == Stage::kPrepared) continue;
      if (stage > Stage::kSwapping || !journal_.is_swapped()) {
        if (stage == Stage::kSwapping) WARDEN_RETURN_IF_ERROR(peers_.Await(options_.peers_stopped));
        WARDEN_ASSIGN_OR_RETURN(const std::string question, QuestionBefore(stage));
        if (!question.empty()) WARDEN_RETURN_IF_ERROR(Ask(question));
        WARDEN_RETURN_IF_ERROR(RunStage(stage, run_, member_));
      }
      if (options_.until != stage) continue;
      context_.env.progress.Step("stopping after step " + QuoteStopPoint(stage) + ": " +
                                 DescribeNextRun(stage, member_));
      return {};
    }
    context_.env.progress.Step("done: " + run_.member +
                               " is running on the restored data; the old data was kept");
    if (run_.plan.snapshot.holds_kubernetes)
      context_.env.progress.Step("not checked: whether this node's API server can read Secrets");
    return {};
  }

  // The question is empty if the stage would change nothing.
  Result<std::string> QuestionBefore(Stage stage) const {
    if (stage == Stage::kSwapping) {
      return "swap: move the old data of " + journal_.data_dir.string() +
             " aside, and the new data into its place";
    }
    WARDEN_ASSIGN_OR_RETURN(const auto parts, member_.node.ListParts());
    std::vector<std::string> started;
    std::vector<std::string> stopped;
    for (const machine::NodePart& part : parts) {
      (part.is_started ? started : stopped).push_back(part.name);
    }
    if (stage == Stage::kStopping && !started.empty()) {
      return "stop " + Join(started, ", ") + " on this node";
    }
    if (stage == Stage::kStarting && !parts.back().is_started) {
      return std::string("start etcd on the new data");
    }
    if (stage == Stage::kResuming && !stopped.empty()) return "start " + Join(stopped, ", ");
    return std::string();
  }

  Status Ask(const std::string& what) {
    const std::string stopped = "stopped before this step: " + what;
    if (context_.env.stop.stop_requested()) return {Code::kCancelled, stopped};
    context_.env.progress.Step(what);
    WARDEN_ASSIGN_OR_RETURN(choice_, context_.ask(what));
    if (choice_ == OperatorAnswer::kContinue) return {};
    const bool undoes = choice_ == OperatorAnswer::kUndo && !journal_.id.empty();
    return {Code::kAborted, undoes ? "the operator chose to undo the restore" : stopped};
  }

  Status UndoAfter(const Status& failure) {
    context_.env.progress.Step("failed: " + failure.message());
    const Status undone = UndoLocally(journal_, options_, context_);
    if (undone.ok()) return WithOutcome(failure, "all changes were undone");
    return WithOutcome(failure, "undoing the changes failed, too: " + undone.cause())
        .AndRemedy(undone.remedy());
  }

  const RunOptions& run_;
  const LocalOptions& options_;
  const LocalContext& context_;
  MemberRun& member_;
  Journal& journal_;
  Peers peers_;
  OperatorAnswer choice_ = OperatorAnswer::kContinue;  // to the last question
};

// Completes an undo that was killed, before a new restore begins.
Status EndEarlierUndo(const RunOptions& run, const LocalOptions& options,
                      const LocalContext& context) {
  const MemberDirectories* place = run.plan.PlaceOf(run.member);
  if (place == nullptr) return {};
  WARDEN_ASSIGN_OR_RETURN(auto journals, FindJournals(context.env.files, place->data_dir));
  if (journals.empty()) return {};
  Journal& last = journals.front();
  const bool is_undo =
      last.state == RunState::kUndoing || (last.state == RunState::kUndone && !last.writer_user);
  return is_undo && !last.procedure.is_null() ? UndoLocally(last, options, context) : Status();
}

}  // namespace

std::string_view UntilName(Stage stage) {
  const auto* point = std::ranges::find(kStopPoints, stage, &StopPoint::stage);
  return point == kStopPoints.end() ? "" : point->name;
}

std::optional<Stage> ParseUntil(std::string_view name) {
  const auto* point = std::ranges::find(kStopPoints, name, &StopPoint::name);
  return point == kStopPoints.end() ? std::nullopt : std::optional(point->stage);
}

Result<Journal> RunLocally(const RunOptions& run, const LocalOptions& options,
                           const LocalContext& context) {
  WARDEN_RETURN_IF_ERROR(EndEarlierUndo(run, options, context));
  WARDEN_ASSIGN_OR_RETURN(const std::optional<Journal> begun, FindBegun(context.env.files, run));
  const machine::NodeContext node_context = NodeContextOf(options, context);
  std::unique_ptr<machine::MemberNode> node =
      machine::OpenControlPlane(options.manifests, node_context);
  Journal journal;
  if (begun && !begun->procedure.is_null()) {
    journal = *begun;
    WARDEN_ASSIGN_OR_RETURN(node, machine::ReopenNode(journal.procedure, node_context));
  }
  MemberRun member{.node = *node, .env = context.env, .journal = journal, .steps = context.steps};
  WARDEN_RETURN_IF_ERROR(LocalRun(run, options, context, member).Run());
  return member.journal;
}

Status UndoLocally(Journal& journal, const LocalOptions& options, const LocalContext& context) {
  WARDEN_RETURN_IF_ERROR(CheckWriter(journal));
  LocalContext unstoppable = context;
  const bool has_node = !journal.procedure.is_null();
  if (has_node) unstoppable.env.stop = {};
  WARDEN_ASSIGN_OR_RETURN(
      const auto node, machine::ReopenNode(journal.procedure, NodeContextOf(options, unstoppable)));
  if (journal.state == RunState::kUndone && !node->IsHeld()) return node->ClearUp();
  const Remedy again("run ", UndoCommand(journal), " again to continue");
  if (has_node) {
    context.env.progress.Step(fmt::format("undo of {}, on the node of {}; if it is interrupted, {}",
                                          journal.id, journal.member,
                                          again.Format(context.env.progress.printer())));
  }
  MemberRun member{.node = *node, .env = unstoppable.env, .journal = journal};
  Status back;
  for (const UndoStage stage : {UndoStage::kStop, UndoStage::kPutBack, UndoStage::kStart}) {
    if (back.ok()) back = RunUndoStage(stage, member);
  }
  journal = member.journal;
  ReportCaveats(member);
  if (back.ok() || !has_node) return back;
  return WithOutcome(back, DescribeState(member))
      .AndRemedy(Remedy("correct this, then ").Then(again));
}

}  // namespace warden::restore
