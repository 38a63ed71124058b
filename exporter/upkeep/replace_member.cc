#include "exporter/upkeep/replace_member.h"

#include <algorithm>
#include <random>
#include <utility>
#include <vector>

#include "exporter/backup/manifest.h"
#include "exporter/backup/save.h"
#include "exporter/base/text.h"
#include "exporter/etcd/membership.h"
#include "exporter/machine/manual_node.h"
#include "exporter/restore/run/directories.h"
#include "exporter/restore/run/journal.h"
#include "exporter/upkeep/claim.h"
#include "exporter/upkeep/disk_room.h"
#include "exporter/upkeep/membership.h"
#include "exporter/upkeep/readiness.h"
#include "exporter/upkeep/replace.h"
#include "exporter/upkeep/replace_text.h"
#include "exporter/upkeep/stale_members.h"

namespace warden::upkeep {
namespace {

constexpr Seconds kSnapshotTimeout{3'600};
// An etcd that has lost its data runs for a few seconds, and systemd or the kubelet restarts it.
constexpr Seconds kEtcdExitTimeout{10};
constexpr Milliseconds kLockPollInterval{100};

const char* DiagnosisName(Fault fault) {
  switch (fault) {
    case Fault::kNone:
      return "healthy";
    case Fault::kStopped:
      return "stopped";
    case Fault::kSilent:
      return "unresponsive";
    case Fault::kAway:
      return "unreachable";
    case Fault::kDataLost:
      return "data_lost";
    case Fault::kDamaged:
      return "damaged";
    case Fault::kDifferent:
      return "inconsistent";
    case Fault::kForeign:
      return "other_cluster";
    case Fault::kAhead:
      return "ahead";
    case Fault::kLearner:
      return "learner";
    case Fault::kNeverStarted:
      return "never_started";
    case Fault::kRemoved:
      return "removed";
    case Fault::kElsewhere:
      return "other_address";
    case Fault::kUnknown:
      break;
  }
  return "unknown";
}

Files::Path SnapshotDirectory(const ReplaceOptions& options) {
  return options.snapshot_dir.empty() ? options.target.etcd.data_dir.parent_path()
                                      : options.snapshot_dir;
}

Status SaveSafetySnapshot(const Files::Path& path, const ReplaceContext& context) {
  const backup::SaveResult saved = backup::SaveSnapshot(
      {.path = path, .is_exclusive = true}, {.env = context.env, .cluster = context.cluster},
      context.env.After(kSnapshotTimeout));
  if (saved.file && !saved.file->has_member_list)
    context.env.progress.Note(saved.file->taken.notes.back());
  return saved.status;
}

// Without a majority, any member can have the right data.
Status SaveEveryMember(const ReplaceOptions& options, const ReplaceContext& context) {
  const Files::Path path = SnapshotDirectory(options) /
                           ("disputed-" + backup::MakeId(context.env.clock.Now(), 0) + ".db");
  snapshot::Context saving = {.env = context.env, .cluster = context.cluster};
  saving.attest = config::AttestPolicy::kOff;
  WARDEN_ASSIGN_OR_RETURN(
      const backup::SaveAllResult saved,
      backup::SaveAllMembers({.path = path}, saving, context.env.After(kSnapshotTimeout),
                             context.env.progress));
  for (const backup::SavedFile& file : saved.files)
    context.env.progress.Step("saved " + file.path.string());
  return {};
}

Status CheckHashesOfOthers(const Look& state, const Replacement& replacement,
                           const collector::HashCheck& hashes, const ReplaceOptions& options,
                           const ReplaceContext& context) {
  if (IsDisputed(state, hashes) && !options.is_preview) {
    const Status saved = SaveEveryMember(options, context);
    if (!saved.ok()) context.env.progress.Note(saved.message());
  }
  return CheckOthersAgree(state, replacement.old_id, hashes)
      .WithContext("replace " + replacement.member);
}

// Reports the preflight and the steps that the journal does not have yet.
Result<std::optional<ReplaceJournal>> ReportPlan(const Look& state, const Replacement& replacement,
                                                 const ReplaceJournal& journal,
                                                 const ReplaceOptions& options,
                                                 const ReplaceContext& context) {
  Findings checks;
  const etcd::Member* added = state.Find(journal.new_id);
  if (added == nullptr || added->name.empty()) {
    const std::uint64_t own = added == nullptr ? replacement.old_id : added->id;
    checks = context.node.CheckStart(StartConditionsFor(state, own), replacement.initial_cluster);
  }
  if (journal.step < ReplaceStep::kRemoving) {
    const machine::InstalledEtcd& etcd = options.target.etcd;
    checks.push_back(CheckRoomToReplace(context.env.files,
                                        journal.is_manual ? machine::InstalledEtcd() : etcd,
                                        SnapshotDirectory(options), state));
  }
  WARDEN_RETURN_IF_ERROR(machine::ReportPreflight(checks, options.ignored, context.env.progress)
                             .WithContext("replace " + journal.member));
  ReportReplacement(replacement, journal, context.node, context.env.progress);
  return options.is_preview ? std::nullopt : std::optional(journal);
}

Result<ReplaceOutcome> PlanRemainingSteps(const ReplaceJournal& previous, const Look& state,
                                          const ReplaceOptions& options,
                                          const ReplaceContext& context) {
  context.env.progress.Step("continue the replacement of " + previous.member + " that began at " +
                            FormatTime(previous.started) + ", after the step \"" +
                            std::string(StepName(previous.step)) + "\"");
  WARDEN_ASSIGN_OR_RETURN(Replacement replacement, FindReplacement(state, options.target));
  if (replacement.peer_urls != previous.peer_urls) {
    WARDEN_ASSIGN_OR_RETURN(const auto path,
                            ReplaceJournalPath(context.env.files, previous.data_dir));
    return Status(Code::kFailedPrecondition,
                  "replace " + previous.member + ": the replacement began with the peer URL " +
                      Join(previous.peer_urls, ","),
                  {"to use another URL, remove the learner with ",
                   {"member remove", {"ID"}},
                   ", and delete " + path.string()});
  }
  replacement.old_id = previous.old_id;
  ReplaceOutcome outcome{.verdict = {.diagnosis = "unfinished"}};
  WARDEN_ASSIGN_OR_RETURN(outcome.journal,
                          ReportPlan(state, replacement, previous, options, context));
  return outcome;
}

Status RefuseGoodData(const Replacement& replacement, const ReplaceTarget& target) {
  const std::string name = target.replaces.empty() ? replacement.member : target.replaces;
  const std::string elsewhere =
      target.manual_reason.empty()
          ? ""
          : "if it is a service or a static pod, run the command as root on its host; ";
  return {Code::kFailedPrecondition,
          "replace " + name + ": the data of this member is not known to be bad",
          elsewhere + "to replace it anyway, add --force"};
}

Result<Replacement> JudgeMember(const Look& state,
                                const std::function<collector::HashCheck()>& compare_hashes,
                                const ReplaceOptions& options, const ReplaceContext& context) {
  const auto wait = [&, end = context.env.clock.Steady() + kEtcdExitTimeout] {
    Pause(kLockPollInterval, context.env.stop);
    return context.env.clock.Steady() < end && !context.env.stop.stop_requested();
  };
  const auto attest = [&](const mvcc::KeySpace& keys, std::int64_t revision) {
    return snapshot::Attest({.env = context.env,
                             .cluster = context.cluster,
                             .policy = config::AttestPolicy::kAll,
                             .cluster_id = etcd::MainClusterId(state.view).value_or(0)},
                            keys, revision, context.env.After(kSnapshotTimeout));
  };
  return FindReplacement(
      state, options.target, std::ranges::count(options.ignored, kClusterCheck) > 0,
      {context.env, compare_hashes, wait, attest, [&] { return context.node.ReadLog().lines; }});
}

Result<ReplaceOutcome> PlanAllSteps(const Look& state, const ReplaceOptions& options,
                                    const ReplaceContext& context) {
  const ReplaceTarget& target = options.target;
  std::optional<collector::HashCheck> hashes;
  const auto compare_hashes = [&] {
    if (!hashes) hashes = CompareMemberHashes(context.cluster, context.env.clock, context.env.stop);
    return *hashes;
  };
  WARDEN_ASSIGN_OR_RETURN(const Replacement replacement,
                          JudgeMember(state, compare_hashes, options, context));
  const std::string name = target.replaces.empty() ? replacement.member : target.replaces;
  WARDEN_RETURN_IF_ERROR(CheckIsNotStale(replacement.old_id, state, context.cluster, context.env)
                             .WithContext("replace " + name));
  ProgressSink& progress = context.env.progress;
  progress.Step("member " + name + ": " + replacement.found.Format(progress.printer()));
  // An operator who names an unreachable member on its successor's host, or with --manual, has
  // declared it lost.
  const bool is_given_up = replacement.fault == Fault::kAway && target.manual_reason.empty();
  const bool is_wanted =
      NeedsReplacement(replacement.fault) || is_given_up || options.replaces_good_data;
  if (is_wanted || (hashes && !hashes->mismatched.empty())) {
    WARDEN_RETURN_IF_ERROR(
        CheckHashesOfOthers(state, replacement, compare_hashes(), options, context));
  }
  ReplaceOutcome outcome{
      .verdict = {.diagnosis = DiagnosisName(replacement.fault), .needs_force = !is_wanted}};
  if (!is_wanted) {
    if (!options.is_preview) return RefuseGoodData(replacement, target);
    // Scripts use the dry run as a diagnosis, so it shows this refusal but still succeeds.
    progress.Step(RefuseGoodData(replacement, target).message());
    if (replacement.fault != Fault::kAway) return outcome;
  }
  WARDEN_RETURN_IF_ERROR(CheckOthers(state, name, replacement.old_id, compare_hashes));
  if (!target.replaces.empty() && !target.is_manual) {
    context.env.progress.Step(target.etcd.source + " on this host takes its place, as " +
                              replacement.member + " at " + Join(replacement.peer_urls, ","));
  }
  ReplaceJournal journal =
      BeginJournal(replacement, target, context.env.clock.Now(), std::random_device()());
  journal.cluster_id = etcd::MainClusterId(state.view).value_or(0);
  WARDEN_ASSIGN_OR_RETURN(outcome.journal,
                          ReportPlan(state, replacement, journal, options, context));
  return outcome;
}

}  // namespace

void ReplaceVerdict::ListFields(RecordFields& fields) {
  fields("diagnosis", diagnosis);
  fields("needs_force", needs_force);
}

Result<ReplaceOutcome> PrepareReplacement(const ReplaceOptions& options,
                                          const ReplaceContext& context) {
  const ReplaceTarget& target = options.target;
  WARDEN_ASSIGN_OR_RETURN(const auto previous,
                          LoadReplaceJournal(context.env.files, target.etcd.data_dir));
  WARDEN_ASSIGN_OR_RETURN(const Look state, LookAtMembers(context.cluster, context.env.clock,
                                                          options.look_timeout, context.env.stop));
  if (!target.manual_reason.empty()) {
    context.env.progress.Step(target.manual_reason +
                              ", so you must perform the steps on the member's host yourself");
  }
  if (previous && IsContinued(*previous, state, context.env.clock.Now())) {
    // The journal of one cluster must not be continued with the endpoints of another.
    const bool is_same_cluster =
        previous->cluster_id == 0 || previous->cluster_id == etcd::MainClusterId(state.view);
    if (is_same_cluster) return PlanRemainingSteps(*previous, state, options, context);
  }
  if (previous && !previous->is_over()) {
    context.env.progress.Step(
        "an earlier replacement was not finished, but its next step no longer applies, so the "
        "member is checked again" +
        (previous->snapshot.empty() ? "" : "; its snapshot is " + previous->snapshot.string()));
  }
  return PlanAllSteps(state, options, context);
}

Status ExecuteReplacement(ReplaceJournal& journal, const ReplaceOptions& options,
                          const ReplaceContext& context, etcd::WorkLock& lock) {
  WARDEN_RETURN_IF_ERROR(
      restore::MakeRoomFor(context.env.files, journal.data_dir, options.target.etcd.owner));
  WARDEN_ASSIGN_OR_RETURN(const auto directory_lock,
                          restore::LockRuns(context.env.files, journal.data_dir, journal.wal_dir));
  WARDEN_ASSIGN_OR_RETURN(etcd::Claim claim, ClaimMembers(lock, "member replace", context.env));
  const Status replaced = Replace(
      journal,
      {.env = context.env,
       .cluster = context.cluster,
       .upkeep = context.upkeep,
       .node = context.node,
       .owner = options.target.etcd.owner,
       .save_snapshot = [&](const auto& path) { return SaveSafetySnapshot(path, context); },
       .compare_hashes =
           [&] {
             return CompareMemberHashes(context.cluster, context.env.clock, context.env.stop);
           },
       .look_timeout = options.look_timeout,
       .timeout = options.timeout,
       .snapshot_dir = options.snapshot_dir});
  Release(lock, claim, context.env.clock.Steady() + options.look_timeout);
  WARDEN_RETURN_IF_ERROR(replaced);
  context.env.progress.Step(
      "replaced member " + journal.member + ". When you no longer need them, delete " +
      journal.snapshot.string() +
      (journal.is_manual ? ""
                         : " and the old data (*.replaced-*) in " + journal.data_dir.string()));
  return {};
}

Result<ReplaceOutcome> RunReplacement(ReplaceCommand command, const Env& caller) {
  ReplaceOptions& options = command.options;
  command.request.is_preview = options.is_preview;
  command.request.ignores_cluster_check = std::ranges::count(options.ignored, kClusterCheck) > 0;
  PosixFiles files(PosixFiles::NewFiles::kOfCaller);
  const Env env = caller.WithFiles(files);
  const Clock& clock = env.clock;
  const auto cluster = etcd::MakeCluster(command.cluster, clock);
  const auto upkeep = etcd::MakeUpkeep(command.cluster, clock);
  const auto probes = machine::MakeNodeProbes({}, "crictl", clock);
  const auto search = machine::MachineOptions(command.manifests);
  WARDEN_ASSIGN_OR_RETURN(const Look state,
                          LookAtMembers(*cluster, clock, options.look_timeout, env.stop));
  WARDEN_ASSIGN_OR_RETURN(const auto installed, command.etcd
                                                    ? std::vector{*command.etcd}
                                                    : machine::FindInstalled(files, search));
  const auto is_installed = [&](const config::Endpoint& each) {
    return std::ranges::count(installed.front().client_urls, each.url) > 0;
  };
  if (installed.size() == 1 && !installed.front().distribution.empty() &&
      std::ranges::any_of(command.cluster.endpoints, is_installed)) {
    const std::string& name = installed.front().distribution;
    Status managed(Code::kFailedPrecondition, name + " manages its members itself",
                   {"follow \"Replace a member\" in ", {"help", {name}}});
    // The other k0s members accept only local clients, so the safety checks cannot reach them.
    if (name == machine::kK0s) return managed;
    env.progress.Note(managed.message());
  }
  WARDEN_ASSIGN_OR_RETURN(options.target,
                          FindReplaceTarget(command.request, state, installed, files));
  options.target.has_predecessors_data = command.has_predecessors_data;
  const ReplaceTarget& found = options.target;
  const machine::NodeContext node_context{env, *probes, options.timeout};
  WARDEN_ASSIGN_OR_RETURN(const auto node,
                          found.is_manual ? machine::MakeManualNode(found.etcd.name, env.progress)
                                          : machine::OpenNode(found.etcd, search, node_context));
  const ReplaceContext context{.env = env, .cluster = *cluster, .upkeep = *upkeep, .node = *node};
  const ReplaceContext quiet{env.WithProgress(NoProgress()), *cluster, *upkeep, *node};
  WARDEN_ASSIGN_OR_RETURN(ReplaceOutcome outcome,
                          PrepareReplacement(options, command.is_previewed ? quiet : context));
  if (!outcome.journal) return outcome;
  if (command.confirm) WARDEN_RETURN_IF_ERROR(command.confirm());
  const auto lock = MakeMemberLock(command.cluster, clock);
  WARDEN_RETURN_IF_ERROR(ExecuteReplacement(*outcome.journal, options, context, *lock));
  return outcome;
}

}  // namespace warden::upkeep
