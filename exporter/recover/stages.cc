#include "exporter/recover/stages.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/recover/survey.h"
#include "exporter/recovery_point/snapshot_file.h"
#include "exporter/restore/run/preflight.h"

namespace warden::recover {
namespace {

constexpr Seconds kStartTime{120};

struct StageOfRestore {
  Stage stage;
  Step step;
  const char* title;
};
constexpr std::array<StageOfRestore, 5> kRestoreStages = {{
    {Stage::kStopping, Step::kStop, "Stop the old cluster"},
    {Stage::kSwapping, Step::kSwap, "Put the new data in place, and keep the old data"},
    {Stage::kStarting, Step::kStartRestored, "Start etcd"},
    {Stage::kChecking, Step::kCheck, "Compare the cluster with the plan"},
    {Stage::kResuming, Step::kResume, "Start the control plane"},
}};

}  // namespace

Status Stages::Begin(const std::string& title) {
  if (tools_.stop.stop_requested()) return {Code::kCancelled, "interrupted"};
  fleet_.Say(title);
  return {};
}

Status Stages::RunOnAll(const std::string& title, const Indexes& members,
                        const std::function<Status(std::size_t)>& action) {
  WARDEN_RETURN_IF_ERROR(Begin(title));
  const SteadyTime began = tools_.clock.Steady();
  return Fleet::ForAll(members, [&](std::size_t i) {
    Status done = action(i);
    const auto took = std::chrono::ceil<Seconds>(tools_.clock.Steady() - began);
    fleet_.Say("  " + fleet_.member(i).Label() + (done.ok() ? ": done in " : ": FAILED after ") +
               FormatDuration(took));
    return done;
  });
}

Members Stages::MembersAt(const Indexes& members) const {
  Members list;
  for (const std::size_t i : members) list.push_back(fleet_.member(i).member);
  return list;
}

Status Stages::AwaitMembers(const Indexes& members) {
  const SteadyTime end =
      tools_.clock.Steady() + std::min<Milliseconds>(options_.timeout, kStartTime);
  return RunOnAll("Wait until reads go through the members", members, [&](std::size_t i) {
    while (true) {
      WARDEN_ASSIGN_OR_RETURN(const ParsedJson answer, fleet_.Ask(i, {.step = Step::kAsk}));
      WARDEN_ASSIGN_OR_RETURN(const LiveView view, ReadRecord<LiveView>(answer));
      const LiveMember* live = view.Find(fleet_.member(i).machine.value().member);
      if (live != nullptr && live->works && live->fault.empty()) return Status();
      if (tools_.clock.Steady() >= end || tools_.stop.stop_requested()) {
        fleet_.Ask(i, {.step = Step::kShowLog}).ok();
        return Status(Code::kDeadlineExceeded, fleet_.member(i).Label() + " does not work: " +
                                                   (live == nullptr ? view.failure : live->fault));
      }
      Pause(Milliseconds(300), tools_.stop);
    }
  });
}

Status Stages::Start(const Indexes& members) {
  if (members.empty()) return {};
  WARDEN_RETURN_IF_ERROR(RunOnAll("Start etcd", members, [&](std::size_t i) {
    return fleet_.Ask(i, {.step = Step::kStart}).status();
  }));
  return AwaitMembers(members);
}

Status Stages::Replace(const Decision& decision) {
  Indexes whole;
  for (std::size_t i = 0; i < decision.members.size(); ++i) {
    if (decision.members[i].condition <= Condition::kStopped) whole.push_back(i);
  }
  const Indexes& lost = decision.to_replace;
  Indexes reached = lost;
  std::ranges::copy_if(whole, std::back_inserter(reached),
                       [&](std::size_t i) { return fleet_.member(i).machine.has_value(); });
  const auto await = [&](const Indexes& members) {
    return Fleet::ForAll(reached, [&](std::size_t i) {
      return fleet_.Ask(i, {.step = Step::kAwait, .members = MembersAt(members)}).status();
    });
  };
  // Most versions of etcd add no member while another voter is down.
  if (lost.size() > 1) WARDEN_RETURN_IF_ERROR(await(lost));
  for (std::size_t later = 1; later < lost.size(); ++later) {
    const std::size_t i = lost[later];
    WARDEN_RETURN_IF_ERROR(
        RunOnAll("Remove " + fleet_.member(i).Label() + " until its turn", {i}, [&](std::size_t) {
          return fleet_.Ask(i, {.step = Step::kRemove, .members = MembersAt(whole)}).status();
        }));
  }
  for (const std::size_t i : lost) {
    whole.push_back(i);  // a password goes only to endpoints that are named
    const Request request{.step = Step::kReplace,
                          .members = MembersAt(whole),
                          .ignored = options_.ignored,
                          .is_forced = decision.members[i].has_gone_back,
                          .is_related = decision.members[i].is_related || i != lost.front()};
    WARDEN_RETURN_IF_ERROR(RunOnAll("Replace " + fleet_.member(i).Label(), {i}, [&](std::size_t) {
      return fleet_.Ask(i, request, {.shows_steps = true}).status();
    }));
  }
  return lost.empty() ? Status() : await({});
}

Request Stages::RequestFor(Step step, std::size_t member, const Decision& decision,
                           const Journal& journal) const {
  Request request{.step = step, .journal = journal, .ignored = options_.ignored};
  // The operator has seen that this data is lost, or the checks have passed before the first stage.
  const Assessment& found = decision.members[member];
  const bool is_settled = journal.stage != Stage::kPrepared || found.condition == Condition::kLost;
  const bool is_from_elsewhere = options_.plan || !options_.source.source.empty();
  if (is_settled) request.ignored.emplace_back(restore::kLogElsewhere);
  if (is_settled || (found.is_related && !is_from_elsewhere)) {
    request.ignored.emplace_back(restore::kOtherCluster);
  }
  return request;
}

Status Stages::Record(const Indexes& members, Stage stage, Journal& journal) {
  journal.stage = stage;
  journal.updated = std::max(journal.updated, tools_.clock.Now());
  return Fleet::ForAll(members, [&](std::size_t i) {
    return fleet_.Ask(i, {.step = Step::kRecord, .journal = journal}).status();
  });
}

Status Stages::Distribute(const Indexes& members, const Decision& decision,
                          const Files::Path& snapshot, Journal& journal) {
  std::optional<offsite::UnpackedFile> unpacked;
  std::unique_ptr<ReadableFile> file;
  {
    WARDEN_ASSIGN_OR_RETURN(const ActAsOwner acting, ActAsOwner::Of(snapshot));
    WARDEN_ASSIGN_OR_RETURN(unpacked, recovery_point::Unpack(tools_.files, snapshot,
                                                             options_.source.fetch.identity_file,
                                                             tools_.progress, tools_.stop));
    WARDEN_ASSIGN_OR_RETURN(file, tools_.files.Open(unpacked->path()));
  }
  WARDEN_ASSIGN_OR_RETURN(const FileState state, file->State());
  const ByteProgress meter = tools_.progress.Measure("copy");
  std::atomic<std::uint64_t> sent = 0;
  const auto send = [&](remote::Link& link) {
    return link.SendFile(*file, [&](std::size_t bytes) {
      const std::uint64_t done = sent += bytes;
      if (meter) meter(done, state.size_bytes * members.size());
    });
  };
  const std::string title = "Copy " + FormatBytes(state.size_bytes) + ", and check the machines";
  WARDEN_RETURN_IF_ERROR(RunOnAll(title, members, [&](std::size_t i) {
    return fleet_.Ask(i, RequestFor(Step::kReceive, i, decision, journal), {.send = send}).status();
  }));
  return Record(members, Stage::kPrepared, journal);
}

Status Stages::Restore(const Indexes& members, const Decision& decision, Journal journal) {
  // A machine that has rebooted meanwhile can run an old member, or lack a new one.
  Stage first = journal.stage <= Stage::kSwapping ? Stage::kStopping : Stage::kStarting;
  if (journal.stage >= Stage::kResuming) first = journal.stage;
  const bool has_pods = std::ranges::any_of(
      members, [&](std::size_t i) { return fleet_.member(i).machine.value().is_pod; });
  for (const StageOfRestore& each : kRestoreStages) {
    if (each.stage < first || (each.step == Step::kResume && !has_pods)) continue;
    if (tools_.stop.stop_requested()) return {Code::kCancelled, "interrupted"};
    WARDEN_RETURN_IF_ERROR(Record(members, std::max(each.stage, journal.stage), journal));
    const bool is_check = each.step == Step::kCheck;
    const Indexes acting = is_check ? Indexes{members.front()} : members;
    Status done = RunOnAll(each.title, acting, [&](std::size_t i) {
      Request request = RequestFor(each.step, i, decision, journal);
      if (is_check) request.members = MembersAt(members);
      return fleet_.Ask(i, std::move(request)).status();
    });
    for (const std::size_t i : is_check && !done.ok() ? members : Indexes()) {
      fleet_.Ask(i, {.step = Step::kShowLog}).ok();
    }
    WARDEN_RETURN_IF_ERROR(done);
  }
  return Record(members, Stage::kDone, journal);
}

Status Stages::CheckUndo(const Indexes& members, const Journal& journal) {
  Status checked = Fleet::ForAll(members, [&](std::size_t i) {
    const bool is_restored = fleet_.member(i).machine.value().data.cluster_id == journal.cluster_id;
    return fleet_
        .Ask(i, {.step = Step::kPreviewUndo, .journal = journal, .is_related = is_restored})
        .status();
  });
  if (checked.code() != Code::kFailedPrecondition) return checked;
  return {checked.code(),
          "restore " + journal.id + " cannot be undone: " + checked.message() +
              "; bring the missing files back, or " +
              (journal.is_unfinished()
                   ? "run `etcd-warden recover` to continue with the data that the members have"
                   : "restore an earlier state with `etcd-warden recover --from BACKUP-ID`")};
}

Status Stages::Undo(const Indexes& members, Journal journal) {
  const auto run = [&](const char* title, Step step, bool (*is_for)(const MachineFacts&)) {
    Indexes acting;
    std::ranges::copy_if(members, std::back_inserter(acting),
                         [&](std::size_t i) { return is_for(fleet_.member(i).machine.value()); });
    if (acting.empty()) return Status();
    return RunOnAll(title, acting, [&](std::size_t i) {
      return fleet_.Ask(i, {.step = step, .journal = journal}).status();
    });
  };
  // The operator can have read the plan for a long time.
  WARDEN_RETURN_IF_ERROR(CheckUndo(members, journal));
  WARDEN_RETURN_IF_ERROR(Record(members, Stage::kUndoing, journal));
  // The undo of a static pod stops and starts it.
  WARDEN_RETURN_IF_ERROR(
      run("Stop etcd", Step::kStop, [](const MachineFacts& each) { return !each.is_pod; }));
  WARDEN_RETURN_IF_ERROR(
      run("Put the old data back", Step::kUndo, [](const MachineFacts&) { return true; }));
  WARDEN_RETURN_IF_ERROR(
      run("Start the members that ran before", Step::kStart, [](const MachineFacts& each) {
        return !each.is_pod && each.journal && each.journal->was_running;
      }));
  return Record(members, Stage::kUndone, journal);
}

Status Stages::TakeBackup(std::size_t member) {
  WARDEN_RETURN_IF_ERROR(Begin("Take a backup"));
  if (options_.take_backup) {
    const Result<std::string> id = options_.take_backup();
    fleet_.Say(id.ok() ? "  backup " + *id
                       : "  RISK the backup directory has not got it: " + id.error().message());
    if (id.ok()) return {};
  }
  WARDEN_ASSIGN_OR_RETURN(const ParsedJson saved, fleet_.Ask(member, {.step = Step::kSave}));
  fleet_.Say("  " + fleet_.member(member).Label() + ": saved " +
             FindString(saved, "path").value_or("") + "; copy this file off the machine");
  return {};
}

}  // namespace warden::recover
