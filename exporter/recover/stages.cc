#include "exporter/recover/stages.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/recover/repair.h"
#include "exporter/recovery_point/snapshot_file.h"
#include "exporter/restore/run/preflight.h"
#include "exporter/snapshot/stored_file.h"

namespace warden::recover {
namespace {

// Whether the operator has removed the member from the restored cluster since an interruption.
bool HasLeftCluster(const ClusterSurvey& survey, std::size_t index, std::uint64_t cluster_id) {
  return std::ranges::any_of(survey.members, [&](const MemberFacts& each) {
    if (!each.host_facts) return false;
    const MemberData& data = each.host_facts->data;
    return data.history.cluster_id == cluster_id && survey.Works(each) &&
           FindIn(data.members, survey.members[index].host_facts.value().member) == nullptr;
  });
}

// A service or container is only asked to start. The next stage finds out whether it did.
const char* OutcomeOf(Stage stage) {
  return stage == Stage::kStarting ? AgentPool::kRequested : "done";
}

}  // namespace

AgentRequest RestoreCoordinator::RequestFor(Step step, std::size_t member, const Decision& decision,
                                            const Journal& journal) const {
  AgentRequest request{.step = step, .journal = journal, .ignored = options_.ignored};
  // Skip these checks if the operator saw that the data is lost, or if they passed before the first
  // stage. Only a snapshot that the operator specified can belong to the wrong cluster.
  const MemberAssessment& found = decision.members[member];
  const bool is_settled = journal.stage != Stage::kPrepared || found.condition == Condition::kLost;
  const bool is_from_elsewhere = options_.plan || !options_.source.source.empty();
  if (is_settled) request.ignored.emplace_back(restore::kLogElsewhere);
  if (is_settled || !is_from_elsewhere) {
    request.ignored.emplace_back(restore::kOtherCluster);
  }
  return request;
}

Status RestoreCoordinator::Record(const Indexes& members, Stage stage, Journal& journal) {
  journal.stage = stage;
  journal.updated = std::max(journal.updated, env_.clock.Now());
  return AgentPool::ForAll(members, [&](std::size_t i) {
    return agents_.Ask(i, {.step = Step::kRecord, .journal = journal}).status();
  });
}

Status RestoreCoordinator::Preview(const Indexes& members, const Decision& decision,
                                   const Journal& journal) {
  return AgentPool::ForAll(members, [&](std::size_t i) {
    return PreviewMember(i, decision, journal).WithContext(agents_.member(i).Label());
  });
}

Status RestoreCoordinator::PreviewMember(std::size_t member, const Decision& decision,
                                         const Journal& journal) {
  const AgentRequest request = RequestFor(Step::kPreview, member, decision, journal);
  return agents_.Ask(member, request, {.prefixes_errors = false}).status();
}

Status RestoreCoordinator::Distribute(const Indexes& members, const Decision& decision,
                                      const Files::Path& snapshot, Journal& journal) {
  std::optional<offsite::UnpackedFile> unpacked;
  std::unique_ptr<ReadableFile> file;
  {
    WARDEN_ASSIGN_OR_RETURN(const ActAsOwner acting, ActAsOwner::Of(snapshot));
    WARDEN_ASSIGN_OR_RETURN(
        unpacked, recovery_point::Unpack(env_.files, snapshot, options_.source.fetch.identity_file,
                                         env_.progress, env_.stop));
    WARDEN_ASSIGN_OR_RETURN(file, snapshot::OpenStoredFile(env_.files, unpacked->path()));
  }
  WARDEN_ASSIGN_OR_RETURN(const FileState state, file->State());
  const ByteProgress meter = env_.progress.Measure("copy");
  std::atomic<std::uint64_t> sent = 0;
  const auto send = [&](remote::Link& link) {
    return link.SendFile(*file, [&](std::size_t bytes) {
      const std::uint64_t done = sent += bytes;
      if (meter) meter(done, state.size_bytes * members.size());
    });
  };
  const std::string title = "Copy " + FormatBytes(state.size_bytes) + ", and check the hosts";
  WARDEN_RETURN_IF_ERROR(agents_.RunOnAll(title, members, [&](std::size_t i) {
    return agents_.Ask(i, RequestFor(Step::kReceive, i, decision, journal), {.send = send})
        .status();
  }));
  return Record(members, Stage::kPrepared, journal);
}

Status RestoreCoordinator::Advance(std::size_t member, const AgentRequest& request,
                                   const ByteProgress& progress) {
  WARDEN_RETURN_IF_ERROR(agents_.Ask(member, request, {.progress = progress}).status());
  if (request.stage != Stage::kChecking ||
      HasLeftCluster(agents_.survey(), member, request.journal.value().cluster_id)) {
    return {};
  }
  // Only static pods wait for a quorum on their own, because their API server starts next.
  return AwaitMember(agents_, member, env_.clock.Steady() + options_.timeout, env_);
}

Status RestoreCoordinator::Compare(const Indexes& members, const Journal& journal) {
  WARDEN_ASSIGN_OR_RETURN(const restore::Plan plan, restore::ParsePlan(journal.plan));
  if (members.size() < plan.cluster.members.size()) {
    agents_.Print("RISK the cluster is not compared with the plan, because a host is gone");
    return {};
  }
  for (const std::size_t i : members) {
    const MemberData& data = agents_.member(i).host_facts.value().data;
    if (data.history.cluster_id != journal.cluster_id || !data.member_id) continue;
    const bool is_planned =
        std::ranges::count(plan.cluster.members, data.member_id, &datadir::NewMember::id) > 0;
    if (is_planned && (data.members.empty() || data.members.size() == members.size())) continue;
    agents_.Print("RISK the cluster is not compared with the plan, because " +
                  (is_planned ? "a member has been added or removed"
                              : agents_.member(i).Label() + " has been replaced") +
                  " since the restore");
    return {};
  }
  // The members of k0s accept only local clients, so each host checks its own.
  const bool is_k0s = agents_.survey().distribution == machine::kK0s;
  return agents_.AskAll(
      "Compare the cluster with the plan", is_k0s ? members : Indexes{members.front()},
      {.step = Step::kCheck, .members = agents_.MembersAt(members), .journal = journal});
}

Status RestoreCoordinator::Restore(const Indexes& members, const Decision& decision,
                                   Journal& journal) {
  // A host that has rebooted since may be running its old member, or not running its new one.
  Stage first = journal.stage <= Stage::kSwapping ? Stage::kPrepared : Stage::kStarting;
  if (journal.stage == Stage::kDone) first = Stage::kDone;
  for (const restore::TitledStage& each : restore::kStages) {
    if (each.stage < first) continue;
    if (env_.stop.stop_requested()) return {Code::kCancelled, "interrupted"};
    // From the first written file on, the restore must be continued or undone.
    const Stage reached = std::max({each.stage, journal.stage, Stage::kStopping});
    WARDEN_RETURN_IF_ERROR(Record(members, reached, journal));
    const ByteProgress meter =
        each.stage == Stage::kPrepared ? env_.progress.Measure("write") : ByteProgress();
    std::atomic<std::uint64_t> written = 0;
    const auto advance = [&](std::size_t i) {
      AgentRequest request = RequestFor(Step::kAdvance, i, decision, journal);
      request.stage = each.stage;
      std::uint64_t counted = 0;
      return Advance(i, request, [&](std::uint64_t done, std::uint64_t total) {
        if (meter) meter(written += done - std::exchange(counted, done), total * members.size());
      });
    };
    Status done = agents_.RunOnAll(each.title, members, advance, OutcomeOf(each.stage));
    // Compare only now, because clients may write once this stage is over.
    if (done.ok() && each.stage == Stage::kChecking && reached == Stage::kChecking) {
      done = Compare(members, journal);
    }
    if (done.ok()) continue;
    const bool is_start = each.stage == Stage::kStarting || each.stage == Stage::kChecking;
    if (is_start && !env_.stop.stop_requested()) {
      for (const std::size_t i : members)
        agents_.Ask(i, {.step = Step::kShowLog}).IgnoreError("the log only illustrates the error");
    }
    return done;
  }
  return {};
}

Status RestoreCoordinator::CheckUndo(const Indexes& members, const Journal& journal) {
  Status checked = AgentPool::ForAll(members, [&](std::size_t i) {
    const bool is_restored =
        agents_.member(i).host_facts.value().data.history.cluster_id == journal.cluster_id;
    return agents_
        .Ask(i, {.step = Step::kPreviewUndo, .journal = journal, .has_restored_data = is_restored})
        .status();
  });
  if (checked.code() != Code::kFailedPrecondition) return checked;
  Remedy other("restore an earlier state with ", {"recover", {"--from", "BACKUP-ID"}});
  if (journal.is_unfinished()) {
    other = {"run ", {"recover"}, " to continue with the data that the members have"};
  }
  return checked.WithContext("restore " + journal.id + " cannot be undone")
      .AndRemedy(Remedy("bring the missing files back, or ").Then(other));
}

Status RestoreCoordinator::RevertUndo(const Indexes& members, Journal journal) {
  // An interrupted undo has overwritten the restore's stage in the journal.
  const bool is_continued = journal.stage >= Stage::kUndoing;
  const Stage before = is_continued ? Stage::kDone : journal.stage;
  std::vector<Status> outcomes(agents_.survey().members.size(), {Code::kCancelled, ""});
  const Status reverted =
      agents_.RunOnAll("Put the restored data back", members, [&](std::size_t i) {
        const AgentRequest request{
            .step = Step::kUndo, .journal = journal, .undo_stage = restore::UndoStage::kRevert};
        return outcomes[i] = agents_.Ask(i, request).status();
      });
  // In that case, some members may never have had the restored data, and would start on the old.
  if (is_continued) WARDEN_RETURN_IF_ERROR(reverted);
  // A failed host must not keep the others from forming a quorum.
  Indexes ready = members;
  Status failure = reverted;
  for (const restore::TitledStage& each : restore::kStages) {
    if (each.stage < Stage::kStarting || each.stage > before) continue;
    std::erase_if(ready, [&](std::size_t i) { return !outcomes[i].ok(); });
    const auto advance = [&](std::size_t i) {
      const AgentRequest request{.step = Step::kAdvance, .journal = journal, .stage = each.stage};
      return outcomes[i] = Advance(i, request);
    };
    const Status done = agents_.RunOnAll(each.title, ready, advance, OutcomeOf(each.stage));
    if (failure.ok()) failure = done;
  }
  WARDEN_RETURN_IF_ERROR(failure);
  WARDEN_RETURN_IF_ERROR(Record(members, before, journal));
  return AwaitMembers(agents_, members, options_.timeout, env_);
}

Status RestoreCoordinator::Undo(const Indexes& members, Journal journal,
                                const std::function<void()>& on_put_back) {
  using restore::UndoStage;
  // The hosts may have changed while the operator was reading the plan.
  WARDEN_RETURN_IF_ERROR(CheckUndo(members, journal));
  const Journal before = journal;
  Status undone = Record(members, Stage::kUndoing, journal);
  AgentRequest undo{.step = Step::kUndo, .journal = journal, .undo_stage = UndoStage::kStop};
  if (undone.ok()) undone = agents_.AskAll("Stop the cluster", members, undo);
  undo.undo_stage = UndoStage::kPutBack;
  if (undone.ok()) undone = agents_.AskAll("Put the old data back", members, undo);
  if (undone.ok()) {
    on_put_back();
    const auto start = [&](std::size_t i) {
      const HostFacts& host_facts = agents_.member(i).host_facts.value();
      const bool has_lost_data = before.stage < Stage::kSwapping && !host_facts.is_running &&
                                 host_facts.data.state != DataState::kIntact;
      AgentRequest request{
          .step = Step::kUndo, .journal = journal, .undo_stage = UndoStage::kStart};
      request.stays_stopped = has_lost_data && !options_.workload;
      return agents_.Ask(i, request).status();
    };
    WARDEN_RETURN_IF_ERROR(agents_.RunOnAll("Start the members that ran before", members, start,
                                            AgentPool::kRequested));
    return Record(members, Stage::kUndone, journal);
  }
  undone = undone.AndRemedy({"correct this, and run ", {"recover", {"--undo"}}, " again"});
  // Before the start of the new members, there is no restored cluster to return to.
  if (before.stage < Stage::kStarting || env_.stop.stop_requested()) return undone;
  const Status reverted = RevertUndo(members, before);
  if (!reverted.ok()) {
    return undone.WithCause(undone.cause() +
                            "; reverting to the restored data also failed: " + reverted.message());
  }
  return undone.WithContext(
      "the undo was reverted, and the restored cluster is running with all its writes");
}

}  // namespace warden::recover
