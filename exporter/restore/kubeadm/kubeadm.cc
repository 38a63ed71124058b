#include "exporter/restore/kubeadm/kubeadm.h"

#include <algorithm>
#include <array>
#include <utility>

#include "exporter/restore/kubeadm/inspect.h"
#include "exporter/restore/kubeadm/node_run.h"

namespace warden::restore {
namespace {

using Path = Files::Path;

constexpr std::array<std::string_view, 3> kStepNames = {"stopped", "swapped", "etcd"};
constexpr std::string_view kWaysOn =
    "; run the same command again to continue, or undo the restore with `restore undo`";

// A stop ends the run, not the way back.
KubeadmTools WithoutStop(const KubeadmTools& tools) {
  KubeadmTools unstoppable = tools;
  unstoppable.run.stop = {};
  return unstoppable;
}

// What failed, and how going back went.
Status UndoAfter(const Status& failure, Journal& journal, const KubeadmOptions& options,
                 const KubeadmTools& tools) {
  tools.run.say("failed: " + failure.message());
  const Status undone = UndoKubeadm(journal, options, tools);
  return {failure.code(), failure.message() + (undone.ok() ? "; all changes were undone"
                                                           : "; undoing the changes failed, too: " +
                                                                 undone.message())};
}

// An undo that was cut short goes to its end before anything new begins.
Status EndOldUndo(Journal& journal, const KubeadmOptions& options, const KubeadmTools& tools) {
  if (journal.procedure.is_null()) return {};
  if (journal.state != RunState::kUndoing && journal.state != RunState::kUndone) return {};
  if (journal.state == RunState::kUndone && journal.writer_user) return {};
  return UndoKubeadm(journal, options, tools);
}

// A run on this node, with what it knows of it.
struct Begun {
  Journal journal;
  KubeadmProcedure procedure;
};

// The interrupted restore that this run continues, if that restore has a procedure.
Result<std::optional<Begun>> FindResumable(const RunOptions& run, const Path& data_dir,
                                           const KubeadmOptions& options,
                                           const KubeadmTools& tools) {
  WARDEN_ASSIGN_OR_RETURN(std::vector<Journal> journals, FindJournals(tools.run.files, data_dir));
  if (!journals.empty()) WARDEN_RETURN_IF_ERROR(EndOldUndo(journals.front(), options, tools));
  WARDEN_ASSIGN_OR_RETURN(std::optional<Journal> journal, FindBegun(tools.run.files, run));
  if (!journal || journal->procedure.is_null()) return std::optional<Begun>();
  WARDEN_ASSIGN_OR_RETURN(KubeadmProcedure procedure, ParseProcedure(journal->procedure));
  if (journal->state != RunState::kSwapped) {
    // Who was down then may be up by now.
    procedure.seen_down.clear();
    procedure.peers_stopped = false;
  }
  return std::optional(Begun{*std::move(journal), std::move(procedure)});
}

// A new one, or one without a procedure that is taken up. `procedure` is that of the node.
Result<Begun> Begin(const RunOptions& run, const Path& data_dir, KubeadmProcedure procedure,
                    const KubeadmOptions& options, const KubeadmTools& tools) {
  const std::string what = "prepare: write the new data of " + run.member + " next to " +
                           data_dir.string() + " and verify it; no pod is stopped for this step";
  tools.run.say(what);
  WARDEN_ASSIGN_OR_RETURN(const KubeadmAnswer answer, tools.ask(what));
  if (answer != KubeadmAnswer::kGoOn)
    return Status(Code::kAborted, "stopped before this step: " + what);
  WARDEN_ASSIGN_OR_RETURN(Journal journal, tools.steps.prepare(run, tools.run));
  procedure.holding = options.node.HoldingOf(journal.id);
  journal.procedure = ToJson(procedure);
  WARDEN_RETURN_IF_ERROR(SaveJournal(tools.run.files, journal));
  return Begun{std::move(journal), std::move(procedure)};
}

// Of a run that is gone on with: its node may stand still since the last one.
Status FailureOf(const Status& failure, const Begun& begun, const KubeadmOptions& options,
                 const KubeadmTools& tools) {
  Journal journal = begun.journal;
  return {failure.code(), failure.message() + "; the state of restore " + journal.id + " is: " +
                              NodeRun(journal, begun.procedure, options, tools).Describe() +
                              std::string(kWaysOn)};
}

// What has to be so before anything is moved. `holding` is that of a run that is gone on with.
Result<KubeadmNode> LookAtNode(const RunOptions& run, const KubeadmOptions& options,
                               const KubeadmTools& tools, const Path& holding) {
  WARDEN_ASSIGN_OR_RETURN(
      KubeadmNode node, InspectNode(tools.run.files, run.plan, run.member, options.node, holding));
  WARDEN_RETURN_IF_ERROR(tools.node.CanCheckHealth(node.procedure.client_url));
  for (const std::string& remark : node.remarks) tools.run.say("note: " + remark);
  return node;
}

// A run that is gone on with: who knows what became of the new data since it was proven.
Status ProveAgain(const RunOptions& run, const KubeadmOptions& options, const KubeadmTools& tools,
                  Begun& begun) {
  if (begun.journal.state > RunState::kReady) return {};
  Result<Journal> proven = tools.steps.prepare(run, tools.run);
  if (proven.ok()) {
    begun.journal = *std::move(proven);
    return {};
  }
  const Status& failure = proven.status();
  Result<std::vector<Journal>> journals = FindJournals(tools.run.files, begun.journal.data_dir);
  const bool was_given_up =
      journals.ok() && !journals->empty() && journals->front().state == RunState::kUndone;
  if (was_given_up) return UndoAfter(failure, journals->front(), options, tools);
  return FailureOf(failure.WithContext("the new data could not be verified again"), begun, options,
                   tools);
}

}  // namespace

std::string_view KubeadmStepName(KubeadmStep step) {
  return kStepNames.at(static_cast<std::size_t>(step));
}

std::optional<KubeadmStep> ParseKubeadmStep(std::string_view name) {
  const auto* found = std::ranges::find(kStepNames, name);
  if (found == kStepNames.end()) return std::nullopt;
  return static_cast<KubeadmStep>(found - kStepNames.begin());
}

bool HoldsManifests(Files& files, const Journal& journal) {
  const Result<KubeadmProcedure> procedure = ParseProcedure(journal.procedure);
  return procedure.ok() && std::ranges::any_of(procedure->pods, [&](const machine::Pod& pod) {
           return files.Stat(procedure->holding / pod.file).ok();
         });
}

Status UndoKubeadm(Journal& journal, const KubeadmOptions& options, const KubeadmTools& tools) {
  WARDEN_RETURN_IF_ERROR(CheckWriter(journal));
  WARDEN_ASSIGN_OR_RETURN(KubeadmProcedure procedure, ParseProcedure(journal.procedure));
  const KubeadmTools unstoppable = WithoutStop(tools);
  NodeRun node(journal, std::move(procedure), options, unstoppable);
  if (journal.state == RunState::kUndone && !HoldsManifests(tools.run.files, journal))
    return node.RemoveHolding();
  tools.run.say("undo of " + journal.id + ", on the node of " + journal.member +
                "; if it is interrupted, run `restore undo` again to continue");
  const Status back = node.GoBack();
  node.TellWhatWasNotLookedAt();
  if (back.ok()) {
    tools.run.say("undone: the old data and the manifests are back in their places");
    return {};
  }
  return {back.code(), back.message() + "; " + node.Describe() +
                           "; correct this, then run `restore undo` again to continue"};
}

Status RunKubeadm(const RunOptions& run, const KubeadmOptions& options, const KubeadmTools& tools) {
  const MemberPlace* place = run.plan.PlaceOf(run.member);
  if (place == nullptr) {
    return {Code::kInvalidArgument, "the plan has no member \"" + run.member + "\""};
  }
  WARDEN_ASSIGN_OR_RETURN(std::optional<Begun> begun,
                          FindResumable(run, place->data_dir, options, tools));
  Result<KubeadmNode> node =
      LookAtNode(run, options, tools, begun ? begun->procedure.holding : Path());
  if (!node.ok()) return begun ? FailureOf(node.error(), *begun, options, tools) : node.error();
  if (begun) {
    WARDEN_RETURN_IF_ERROR(ProveAgain(run, options, tools, *begun));
  } else {
    WARDEN_ASSIGN_OR_RETURN(
        begun, Begin(run, place->data_dir, std::move(node->procedure), options, tools));
  }
  NodeRun forward(begun->journal, std::move(begun->procedure), options, tools);
  Status done = forward.GoOn(run.plan);
  forward.TellWhatWasNotLookedAt();
  if (done.ok()) return {};
  if (forward.was_left() || !options.undoes_failure) return done;
  if (forward.runs()) {
    return {done.code(), "everything runs on the new data, but the receipt could not be written (" +
                             done.message() + "); run the same command again"};
  }
  if (forward.has_served() && !forward.wants_undo()) {
    return {done.code(), "etcd has served the new data, so nothing was undone: " + done.message() +
                             "; " + forward.Describe() + std::string(kWaysOn)};
  }
  return UndoAfter(done, begun->journal, options, tools);
}

}  // namespace warden::restore
