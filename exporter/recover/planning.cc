#include "exporter/recover/planning.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

#include "exporter/backup/lineage.h"
#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/offsite/destination.h"
#include "exporter/recover/dry_run.h"
#include "exporter/recover/inspection.h"
#include "exporter/recover/manual_restore.h"
#include "exporter/recover/survey.h"
#include "exporter/recovery_point/lookup.h"
#include "exporter/restore/run/apart.h"
#include "exporter/restore/run/succession.h"

namespace warden::recover {
namespace {

// A snapshot can list members that were not inspected, and they may still have a quorum.
Status CheckAreSurveyed(const ClusterSurvey& survey, const Members& members) {
  std::vector<std::string> names;
  std::vector<std::string> flags;
  for (const Member& member : members) {
    const auto known = std::ranges::find_if(survey.members, [&](const MemberFacts& each) {
      return SharePeerUrl(each.member, member) || each.member.name == member.name;
    });
    const bool is_known = known != survey.members.end();
    // With --host, the member on this host counts only if it is specified too.
    if (member.name.empty() || (is_known && !known->host.empty())) continue;
    const std::string name = MemberFacts{.member = member}.Label();
    const std::string host = HostOf(member);
    if (!is_known) names.push_back(name);
    flags.push_back("--host " + ShellWord(name + "=" + (host.empty() ? "SSH-TARGET" : host)));
  }
  if (names.empty()) return {};
  return Refusal("the snapshot lists members whose hosts were not inspected: " + Join(names, ", "),
                 "add `" + Join(flags, " ") + "`, and also --gone NAME for each host that is lost");
}

// Returns the ID of the cluster that a snapshot was taken from, or 0 if that is unknown. Unrelated
// clusters can share member IDs, and a restored cluster shares records, so both must match.
std::uint64_t IdentifySnapshot(const ClusterSurvey& survey, const mvcc::HistorySummary& snapshot) {
  std::set<std::uint64_t> clusters;
  for (const DataCopy& copy : ListCopies(survey)) {
    const mvcc::HistorySummary& known = copy.history;
    const bool shares_member =
        std::ranges::find_first_of(known.member_ids, snapshot.member_ids) != known.member_ids.end();
    if (shares_member && mvcc::HasSameRecords(known, snapshot) == mvcc::Answer::kYes)
      clusters.insert(known.cluster_id.value_or(0));
  }
  clusters.erase(0);
  return clusters.size() == 1 ? *clusters.begin() : 0;
}

// The snapshot's member list only counts if no member and no backup has one.
Status CheckNoMemberIsMissed(const ClusterSurvey& survey, const restore::Plan& plan) {
  const bool has_list = std::ranges::any_of(ListCopies(survey), [](const DataCopy& each) {
    return !each.members.empty() && each.history.has_writes();
  });
  if (has_list || restore::StandsApart(plan)) return {};
  return CheckAreSurveyed(survey, plan.snapshot.members);
}

// Returns the highest revision at which an earlier restore on these hosts started a cluster.
restore::RevisionPoint FindLastBump(const ClusterSurvey& survey) {
  restore::RevisionPoint highest;
  const auto note = [&](std::int64_t revision, std::uint64_t cluster_id) {
    if (revision > highest.revision) highest = {.revision = revision, .cluster_id = cluster_id};
  };
  for (const MemberFacts& member : survey.members) {
    if (!member.host_facts) continue;
    for (const PastRestore& each : member.host_facts->past_restores)
      note(each.revision, each.cluster_id);
    const std::optional<Journal>& journal = member.host_facts->journal;
    if (!journal || journal->stage != Stage::kDone) continue;
    const Result<restore::Plan> plan = restore::ParsePlan(journal->plan);
    if (plan.ok()) note(plan->new_revision(), plan->cluster.id);
  }
  return highest;
}

// The new revision must exceed every revision that a client may have seen. If the backup has
// revision 80 and a damaged member reached 100, the bump must go beyond 100. The same applies to an
// earlier restored cluster whose data is lost.
void SetBump(const ClusterSurvey& survey, const Options& options, restore::PlanWishes& settings) {
  settings.bump = options.bump;
  settings.bump_by = options.bump_by;
  std::int64_t known = 0;
  for (const BackupState& state : survey.undone_states) known = std::max(known, state.revision());
  const bool has_two_directories =
      !options.destination_arguments.empty() &&
      std::ranges::count(survey.states, "", &BackupState::destination) > 0;
  for (const DataCopy& copy : ListCopies(survey)) {
    known = std::max(known, copy.history.reach());
    // The restore planner reads the backups' revisions itself if it has their backup directory.
    if (!copy.member && !options.daemon && !has_two_directories) continue;
    // It is unknown how far the cluster advanced after a member stopped working. Omitting the time
    // yields the largest bump.
    settings.seen.push_back({.at = copy.works ? survey.now : WallTime(),
                             .revision = copy.history.reach(),
                             .cluster_id = copy.history.cluster_id.value_or(0)});
  }
  const restore::RevisionPoint last_bump = FindLastBump(survey);
  if (last_bump.revision > known) settings.seen.push_back(last_bump);
}

void RaiseRevisions(const LiveView& current, LiveView& view) {
  if (current.cluster_id != view.cluster_id) return;
  for (LiveMember& each : view.members) {
    const LiveMember* again = current.Find(each.member);
    if (again != nullptr) each.revision = std::max(each.revision, again->revision);
  }
}

// A busy cluster and its archive move on while the snapshot is prepared, so the members would seem
// to be behind it. Only their revisions are updated, because the decision relies on their health.
Status RefreshMemberRevisions(AgentPool& agents, const Options& options, const Env& env) {
  ClusterSurvey& survey = agents.survey();
  if (std::ranges::any_of(survey.own_view.members, &LiveMember::works)) {
    RaiseRevisions(QueryCluster(etcd::OptionsOf(options.cluster), env.clock, env.stop),
                   survey.own_view);
  }
  return AgentPool::ForAll(agents.Reached(), [&](std::size_t i) {
    LiveView& view = survey.members[i].view;
    if (std::ranges::none_of(view.members, &LiveMember::works)) return Status();
    WARDEN_ASSIGN_OR_RETURN(const auto current,
                            agents.AskFor<LiveView>(i, {.step = Step::kQueryCluster}));
    RaiseRevisions(current, view);
    return Status();
  });
}

// The store that the snapshot came from can also have grown since it was listed. Without this, the
// plan would restore a revision that no row of the table has.
void ExtendLatestState(const restore::Plan& plan, const mvcc::HistorySummary& snapshot,
                       const Options& options, ClusterSurvey& survey) {
  const auto state = std::ranges::find_if(survey.states, [&](const BackupState& each) {
    const bool is_source =
        each.destination == options.source.destination || !options.destination_arguments.empty();
    return each.has_newest_backup && is_source;
  });
  if (state == survey.states.end() || state->history.cluster_id != snapshot.cluster_id ||
      snapshot.revision <= state->revision() ||
      mvcc::Contains(snapshot, state->history) != mvcc::Answer::kYes) {
    return;
  }
  state->history.revision = snapshot.revision;
  state->history.compacted = snapshot.compacted;
  state->history.samples.Add(snapshot.samples);
  state->has_archive = plan.snapshot.backup_id.empty();
  if (plan.point) state->time = std::max(state->time, plan.point->time);
}

}  // namespace

Planner::Planner(AgentPool& agents, BackupStore& store, const Options& options, const Env& env)
    : agents_(agents),
      survey_(agents.survey()),
      store_(store),
      options_(options),
      env_(env),
      sampler_(agents, store, env.stop),
      salvager_(agents, store, sampler_, options, env) {}

Status Planner::Run() {
  const DecisionOptions options = options_.decision_options();
  decision_ = {.members = AssessMembers(survey_, ListCopies(survey_))};
  WARDEN_RETURN_IF_ERROR(sampler_.Complete());
  while (!env_.stop.stop_requested()) {
    plan_.reset();
    decision_ = Decide(survey_, options);
    if (const std::optional<SalvageRequest> to_salvage = decision_.to_salvage) {
      decision_ = {.members = decision_.members};  // an error must not show the provisional plan
      WARDEN_RETURN_IF_ERROR(to_salvage->is_partial ? salvager_.RebuildPartially(to_salvage->member)
                                                    : salvager_.Replay(to_salvage->member));
      continue;
    }
    const Strategy strategy = decision_.strategy;
    if (strategy == Strategy::kNone) return {};
    if (options.has_restore_source) return TryNamedState();
    WARDEN_ASSIGN_OR_RETURN(const bool is_feasible, Try(strategy));
    if (is_feasible) return {};
  }
  return {Code::kCancelled, "interrupted"};
}

Result<bool> Planner::Try(Strategy strategy) {
  if (strategy == Strategy::kRebuild) return TryRebuild();
  if (strategy == Strategy::kRestore) return TryStoredState();
  return TryRepair();
}

Result<bool> Planner::TryRepair() {
  const auto is_checked = [](const MemberFacts& each) { return each.readiness.has_value(); };
  if (std::ranges::any_of(survey_.members, is_checked)) return true;
  WARDEN_RETURN_IF_ERROR(DryRunRepair(agents_, decision_, options_));
  return false;
}

Status Planner::ExamineKept(const Database& snapshot) {
  KeptData& kept = decision_.kept;
  kept.holders.front().history.auth = mvcc::AuthSummary::Of(snapshot.keys().contents());
  WARDEN_RETURN_IF_ERROR(snapshot.CheckLogin(agents_.credentials(), survey_.now, env_.stop));
  const restore::SnapshotFacts restored = plan_.value().RestoredFacts();
  if (restored.holds_kubernetes) {
    WARDEN_ASSIGN_OR_RETURN(api_server_needs_, machine::FindApiServerNeeds(
                                                   snapshot.keys(), restored.revision, env_.stop));
  }
  return salvager_.CountLaterWrites(snapshot, restored.revision, kept);
}

// bbolt has no checksums for values, so a rebuild would copy a corrupt value to all members.
Result<std::string> Planner::FindWrongRecord(const DataCopy& source,
                                             const Database& snapshot) const {
  WARDEN_ASSIGN_OR_RETURN(const auto records, mvcc::DigestAllRecords(snapshot.keys(), env_.stop));
  for (const BackupState& state : survey_.states) {
    const bool is_same_history =
        mvcc::IsSameCluster(source.history, state.history) == mvcc::Answer::kYes &&
        mvcc::Contains(source.history, state.history) != mvcc::Answer::kNo;
    if (!is_same_history || !state.failure.ok()) continue;
    if (const auto revision = store_.FindDifference(state, records)) {
      return "its record of revision " + std::to_string(*revision) + " differs from the backups";
    }
  }
  return std::string();
}

Result<bool> Planner::TryRebuild() {
  MemberFacts& member = survey_.members[decision_.source];
  SalvageAttempts& attempts = member.salvage;
  if (decision_.uses_log && !attempts.applied) {
    // Decide again afterwards: the WAL may have fewer writes than expected, or another timeline's.
    WARDEN_RETURN_IF_ERROR(salvager_.Replay(decision_.source));
    return false;
  }
  WARDEN_ASSIGN_OR_RETURN(const Files::Path file, salvager_.SnapshotOf(decision_.source));
  const bool is_intact = member.host_facts && member.host_facts->data.state == DataState::kIntact;
  // Only an intact member can fall back on its database alone.
  Status& failure =
      decision_.uses_log && is_intact ? attempts.log_failure : attempts.database_failure;
  if (!decision_.uses_log) {
    agents_.Print("Copying data from " + member.Label());
    // The files of a healthy member change all the time.
    const Step step = survey_.Works(member) ? Step::kSendSnapshot : Step::kSalvageDatabase;
    failure = agents_.Ask(decision_.source, {.step = step}, {.receive = file}).status();
    if (!failure.ok()) return false;
  }
  if (!is_intact) WARDEN_RETURN_IF_ERROR(CheckAreSurveyed(survey_, attempts.members));
  restore::PlanOptions wanted = MakePlanOptions();
  wanted.source.source = file.string();
  wanted.source.destination.clear();
  const Result<Database> snapshot = CreatePlan(std::move(wanted));
  if (snapshot.status().code() == Code::kDataLoss) {
    failure = snapshot.error();
    return false;
  }
  WARDEN_RETURN_IF_ERROR(snapshot.status());
  const DataCopy& source = decision_.kept.holders.front();
  restore::Plan& plan = plan_.value();
  plan.snapshot.cluster_id = source.history.cluster_id.value_or(0);
  plan.snapshot.members = source.members;
  // The data comes from the member itself, so its origin needs no verification.
  std::erase_if(plan.remarks, [](const Finding& each) { return each.subject == "origin"; });
  WARDEN_ASSIGN_OR_RETURN(const std::string wrong, FindWrongRecord(source, *snapshot));
  if (!wrong.empty() && options_.from_member.empty()) {
    attempts.database_failure = Refusal(source.name + ": " + wrong,
                                        "to use it anyway, add `" + source.selecting_flags + "`");
    return false;
  }
  if (!wrong.empty()) {
    plan.remarks.push_back(
        {.severity = Severity::kWarning, .subject = source.name, .found = wrong});
  }
  WARDEN_RETURN_IF_ERROR(ExamineKept(*snapshot));
  return true;
}

Result<bool> Planner::TryStoredState() {
  BackupState& state = survey_.states[decision_.state.value()];
  const std::int64_t wanted_revision = state.restorable.value_or(state.revision());
  std::optional<std::int64_t> reached;
  Status failure;
  // If the archive cannot be used, the timeline's newest backup may still be intact.
  for (const bool uses_archive : {true, false}) {
    restore::PlanOptions wanted = MakePlanOptions();
    wanted.source.source = uses_archive ? std::string(recovery_point::kLatest) : state.backup_id;
    if (uses_archive) wanted.source.timeline = state;
    wanted.source.destination = state.destination;
    const Result<Database> snapshot = CreatePlan(std::move(wanted), state.daemon);
    if (!snapshot.ok()) {
      if (failure.ok()) failure = snapshot.error();
      continue;
    }
    const restore::SnapshotFacts restored = plan_.value().RestoredFacts();
    if (restored.cluster_id != state.history.cluster_id.value_or(0)) continue;
    // The archive of a cluster that still has a leader may have grown since it was listed.
    if (restored.revision >= wanted_revision) {
      if (const auto& point = plan_.value().point; point && point->time > state.time) {
        decision_.kept.holders.front().changed = state.time = point->time;
      }
      WARDEN_RETURN_IF_ERROR(ExamineKept(*snapshot));
      return true;
    }
    reached = std::max(reached, std::optional(restored.revision));
  }
  state.restorable = reached;
  if (!reached)
    state.failure = failure.ok() ? Refusal("the backups have another cluster now") : failure;
  return false;
}

Result<Database> Planner::OpenGivenPlan() {
  plan_ = options_.plan;
  const Files::Path file = options_.SnapshotOf(plan_.value());
  WARDEN_ASSIGN_OR_RETURN(const ActAsOwner acting, ActAsOwner::Of(file));
  WARDEN_ASSIGN_OR_RETURN(
      const offsite::UnpackedFile unpacked,
      recovery_point::Unpack(env_.files, file, options_.source.fetch.identity_file, env_.progress,
                             env_.stop));
  return Database::Open(env_.files, unpacked.path());
}

Status Planner::TryNamedState() {
  restore::PlanOptions wanted = MakePlanOptions();
  recovery_point::Request& request = wanted.source;
  if (request.source.empty()) request.source = recovery_point::kLatest;
  const std::string given = request.source;
  WARDEN_ASSIGN_OR_RETURN(const Findings notes, salvager_.ConvertDirectory(request.source));
  if (request.source != given) decision_.data_directory = given;
  WARDEN_ASSIGN_OR_RETURN(Database snapshot,
                          options_.plan ? OpenGivenPlan() : CreatePlan(std::move(wanted)));
  restore::Plan& plan = plan_.value();
  plan.remarks.insert(plan.remarks.end(), notes.begin(), notes.end());
  if (!options_.plan) WARDEN_RETURN_IF_ERROR(CheckNoMemberIsMissed(survey_, plan));
  named_state_ = {.member_ids = IdsOf(plan.snapshot.members),
                  .revision = plan.RestoredFacts().revision,
                  .auth = mvcc::AuthSummary::Of(snapshot.keys().contents())};
  if (plan.snapshot.cluster_id != 0) named_state_.cluster_id = plan.snapshot.cluster_id;
  decision_.kept.holders = {
      {.name = "the snapshot", .history = named_state_, .changed = plan.snapshot.taken}};
  WARDEN_RETURN_IF_ERROR(ExamineKept(snapshot));
  WARDEN_RETURN_IF_ERROR(RefreshMemberRevisions(agents_, options_, env_));
  // In partial data, a matching record does not imply that the earlier ones are present.
  if (snapshot.is_partial()) return {};
  WARDEN_RETURN_IF_ERROR(sampler_.Add(std::move(snapshot), named_state_));
  decision_.kept.holders.front().history = named_state_;
  if (!options_.plan && recovery_point::NamesBackup(given))
    ExtendLatestState(plan, named_state_, options_, survey_);
  // etcdctl's snapshots have no cluster ID. Without one, backups would reject the restored cluster.
  if (!options_.plan && plan.snapshot.cluster_id == 0)
    plan.snapshot.cluster_id = IdentifySnapshot(survey_, named_state_);
  return {};
}

restore::PlanOptions Planner::MakePlanOptions() const {
  restore::PlanOptions wanted{.source = options_.source, .is_preview = options_.is_preview};
  if (options_.cluster.backup) wanted.source.cluster = &options_.cluster;
  restore::PlanWishes& settings = wanted.cluster;
  SetBump(survey_, options_, settings);
  if (!options_.cluster.endpoints.empty()) wanted.current = etcd::OptionsOf(options_.cluster);
  wanted.leaders = recovery_point::LeaderPolicy::kKeepUnchanged;
  if (const auto quota = options_.cluster.quota_backend_bytes) settings.quota_bytes = *quota;
  SetMembers(survey_, decision_.to_restore, settings);
  if (NeedsManualRestore(survey_, decision_)) {
    // Each host finds its own directories, and a leader can change before the steps are run.
    settings.data_dirs = settings.wal_dirs = {};
    wanted.leaders = recovery_point::LeaderPolicy::kLeaveOut;
  }
  return wanted;
}

Result<Database> Planner::CreatePlan(restore::PlanOptions wanted, const std::string& daemon) {
  std::optional<Database> snapshot;
  wanted.on_verified = [&](const Files::Path& file) {
    WARDEN_ASSIGN_OR_RETURN(Database opened, Database::Open(env_.files, file));
    snapshot.emplace(std::move(opened));
    return Status();
  };
  WARDEN_ASSIGN_OR_RETURN(plan_, store_.CreatePlan(std::move(wanted), daemon));
  return std::move(snapshot.value());
}

void SetMembers(const ClusterSurvey& survey, const Indexes& members,
                restore::PlanWishes& settings) {
  std::vector<std::string> entries;
  for (const std::size_t i : members) {
    const MemberFacts& facts = survey.members[i];
    const Member& member = facts.host_facts ? facts.host_facts->member : facts.member;
    const std::string& name = member.name;
    for (const std::string& url : member.peer_urls) entries.push_back(Join({name, url}, "="));
    if (!facts.host_facts) continue;
    const HostFacts& host_facts = *facts.host_facts;
    settings.data_dirs.by_name[name] = host_facts.data_dir;
    if (host_facts.wal_dir) settings.wal_dirs.by_name[name] = *host_facts.wal_dir;
    const bool is_older =
        settings.etcd_version.empty() || ComesBefore(host_facts.version, settings.etcd_version);
    if (!host_facts.version.empty() && is_older) settings.etcd_version = host_facts.version;
  }
  settings.initial_cluster = Join(entries, ",");
}

Status RecordSuccessor(const restore::Plan& plan, const Options& options, const Env& env) {
  constexpr Seconds kDestinationTimeout{60};
  if (options.destination_arguments.empty() || !restore::TakesOldPlace(plan)) return {};
  if (plan.snapshot.cluster_id == 0) return {Code::kNotFound, "the restored cluster is unknown"};
  offsite::Destination destination(offsite::CopySourceOf(options.cluster),
                                   options.cluster.backup.value().destinations.front(), env.files);
  WARDEN_RETURN_IF_ERROR(destination.Look(env.After(kDestinationTimeout)));
  return destination.Adopt(plan.cluster.id, plan.snapshot.cluster_id,
                           env.After(kDestinationTimeout));
}

Status AdoptPlan(const restore::Plan& plan, const Options& options, const Env& env) {
  if (!options.cluster.backup || !restore::TakesOldPlace(plan)) return {};
  const Files::Path& backup_dir = options.cluster.backup->directory;
  WARDEN_ASSIGN_OR_RETURN(const bool has_backup_dir, Exists(env.files, backup_dir));
  if (!has_backup_dir) return {};
  if (plan.snapshot.cluster_id == 0) {
    return Refusal("the cluster of the restored data is unknown",
                   {"if it is the cluster of these backups, run ",
                    {"backup adopt", {"--cluster-id", FormatId(plan.cluster.id)}}});
  }
  WARDEN_ASSIGN_OR_RETURN(const ActAsOwner acting,
                          recovery_point::EnterCatalogue(env.files, backup_dir));
  return backup::AddRestored(env.files, backup_dir, restore::SuccessorOf(plan, env.clock.Now()));
}

Result<std::string> PinPlannedBackup(const restore::Plan& plan, const Options& options,
                                     const Env& env) {
  const Files::Path snapshot_dir = options.SnapshotOf(plan).parent_path();
  const Files::Path configured =
      options.cluster.backup ? options.cluster.backup->directory : snapshot_dir;
  // A destination that is specified by flags comes with a temporary backup directory, but the plan
  // may use the one of this host.
  const bool has_flags = !options.destination_arguments.empty();
  if (has_flags && snapshot_dir == configured) return std::string();
  const Files::Path directory = has_flags ? snapshot_dir : configured;
  return restore::PinSource(env.files, plan, directory, env.clock.Now());
}

Status RecordUndoOfPlan(const restore::Plan& plan, const Options& options, const Env& env) {
  if (!options.cluster.backup) return {};
  return restore::RecordUndo(env.files, options.cluster.backup->directory, plan.cluster.id,
                             env.clock.Now())
      .status();
}

}  // namespace warden::recover
