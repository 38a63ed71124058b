#include "exporter/restore/member_restore.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/base/visible.h"
#include "exporter/machine/api_server.h"
#include "exporter/machine/kubeadm_checks.h"
#include "exporter/machine/manual_node.h"
#include "exporter/machine/preflight.h"
#include "exporter/recovery_point/snapshot_file.h"
#include "exporter/restore/run/apart.h"
#include "exporter/restore/run/directories.h"
#include "exporter/restore/run/down.h"
#include "exporter/restore/run/preflight.h"
#include "exporter/restore/run/succession.h"
#include "exporter/snapshot/stored_file.h"

namespace warden::restore {
namespace {

// Saves a plan that has no file, so that an interrupted run can continue with it.
Status SaveGeneratedPlan(const Plan& plan, const Env& env) {
  const std::string path =
      SidePath(env.files, plan.places.front().data_dir, "restore-plan-" + plan.id + ".json");
  WARDEN_RETURN_IF_ERROR(SavePlan(env.files, path, plan));
  env.progress.Note("the plan is saved in " + path +
                    "; to continue an interrupted run, add --plan " + path);
  for (const Finding& remark : plan.remarks) {
    if (remark.severity != Severity::kWarning) continue;
    env.progress.Note("RISK " + remark.subject + ": " + Visible(remark.found));
  }
  return {};
}

// Checks that this etcd would start on the restored data.
Status CheckStartOf(const machine::InstalledEtcd& etcd, const RunOptions& options, const Env& env) {
  if (std::ranges::count(options.ignored, std::string_view(machine::kAddressCheck)) == 0) {
    WARDEN_RETURN_IF_ERROR(
        machine::CheckPodAddresses(etcd).WithContext("restore " + options.member));
  }
  machine::StartConditions conditions{.version = std::string(TargetName(options.plan.target))};
  for (const datadir::NewMember& member : options.plan.cluster.members) {
    if (member.name == options.member) continue;
    std::ranges::copy(member.peer_urls, std::back_inserter(conditions.other_peer_urls));
  }
  const Findings findings = machine::CheckStart(etcd, conditions, env);
  return machine::ReportPreflight(findings, options.ignored, env.progress)
      .WithContext("restore " + options.member);
}

// Chooses the data directory and its owner for this host's etcd.
Status ChoosePlace(RunOptions& options, const PlacementOptions& placement, const Env& env) {
  Files& files = env.files;
  const auto place =
      std::ranges::find(options.plan.places, options.member, &MemberDirectories::name);
  const Files::Path data_dir = placement.data_dirs.Of(options.member);
  const Files::Path wal_dir = placement.wal_dirs.Of(options.member);
  if (!data_dir.empty()) {
    place->data_dir = datadir::Shortest(data_dir);
    options.plan.assumes_data_dirs = false;
  }
  if (!wal_dir.empty()) place->wal_dir = datadir::Shortest(wal_dir);
  WARDEN_RETURN_IF_ERROR(datadir::CheckPaths(place->data_dir, place->wal_dir));
  machine::InstalledOptions search = machine::ThisMachine();
  search.manifests = {placement.manifests};
  WARDEN_ASSIGN_OR_RETURN(const auto installed, placement.etcd
                                                    ? std::vector{*placement.etcd}
                                                    : machine::FindInstalled(files, search));
  // A restore into another data directory must not replace the old member's WAL directory.
  const bool is_wal_of_other_member = std::ranges::any_of(installed, [&](const auto& etcd) {
    return etcd.wal_dir && etcd.wal_dir == place->wal_dir && etcd.data_dir != place->data_dir;
  });
  if (is_wal_of_other_member && wal_dir.empty()) place->wal_dir.reset();
  const Result<FoundDirectories> found =
      FindDirectories(files, options.plan, options.member, installed);
  if (found.ok()) {
    *place = found->place;
    if (placement.notes_choice && !found->why.empty()) {
      env.progress.Note("data directory: " + place->data_dir.string() + " (" + found->why + ")");
    }
    if (!found->doubt.empty()) {
      env.progress.Note("RISK data directory " + place->data_dir.string() + ": " + found->doubt);
    }
  } else if (options.plan.assumes_data_dirs ||
             std::ranges::count(options.ignored, kDataElsewhere) == 0) {
    return found.error();
  }
  WARDEN_ASSIGN_OR_RETURN(options.owner,
                          ChooseOwner(files, installed, place->data_dir, options.owner));
  const auto reader =
      std::ranges::find(installed, place->data_dir, &machine::InstalledEtcd::data_dir);
  if (reader == installed.end()) return {};
  // An interrupted run must be able to finish.
  const auto begun = FindBegun(files, options).IgnoreError("the run asks again and reports it");
  if (begun && !*begun && reader->runner != machine::Runner::kProcess) {
    WARDEN_RETURN_IF_ERROR(CheckStartOf(*reader, options, env));
  }
  return placement.is_preview ? Status() : MakeRoomFor(files, place->data_dir, options.owner);
}

// Checks that the old members are down, because a running one serves the old data and accepts
// writes.
Status CheckPeers(const RunOptions& options, const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(const Listeners listeners,
                          FindListeners(options.plan, options.member, env));
  if (listeners.answered.empty()) {
    const std::string caveats = DescribeDoubts(listeners);
    if (caveats.empty()) {
      env.progress.Detail("preflight peers-down: ok: no server listens at the peer URLs");
    } else {
      env.progress.Step("preflight peers-down: ok: not confirmed: " + caveats);
    }
    return {};
  }
  const std::string answered = Join(listeners.answered, ", ");
  if (std::ranges::count(options.ignored, kPeersDown) == 0) {
    return {Code::kFailedPrecondition,
            "a server is listening at " + answered +
                ": running old members still serve the old data, so stop them first. If this plan "
                "has restored and started these members, add --ignore peers-down"};
  }
  env.progress.Step("preflight peers-down: FAILED, and ignored: " + answered);
  return {};
}

// The source cluster can run during a restore with other addresses, but its data must stay.
Status CheckOldCluster(const RunOptions& options, const Env& env) {
  if (!StandsApart(options.plan)) return {};
  WARDEN_ASSIGN_OR_RETURN(const Listeners listeners, FindOldListeners(options.plan, env));
  if (listeners.answered.empty()) return {};
  if (std::ranges::count(options.ignored, kOtherCluster) == 0) {
    const Files::Path& data_dir = options.plan.PlaceOf(options.member)->data_dir;
    if (HasDataOfTheSource(env.files, options.plan, data_dir)) {
      return {Code::kFailedPrecondition,
              "data directory " + data_dir.string() +
                  ": it belongs to a member of the source cluster, which is running",
              "give the new cluster another directory with --data-dir, or replace this member's "
              "data with --ignore cluster"};
    }
  }
  env.progress.Step("preflight source-cluster: ok: " +
                    DescribeApart(options.plan, listeners.answered));
  return {};
}

// Records the new cluster in the restored snapshot's backup directory, if it is in one. That file
// may differ from the one that the plan was made from.
void ContinueBackups(const RunOptions& options, const Env& env) {
  const auto recorded = TellCatalogue(env.files, options.plan, options.snapshot, env.clock.Now());
  if (!recorded.ok()) {
    env.progress.Step(fmt::format(
        "cannot record the new cluster in the backup directory: {}; run `{}` instead",
        recorded.error().message(), env.progress.printer()({"backup adopt", {"PLAN.json"}})));
  } else if (*recorded) {
    env.progress.Step("backups of the new cluster continue in " + (*recorded)->string());
  }
}

Result<Journal> RestoreStopped(const RunOptions& options, const Env& env) {
  // This comes before the user is asked to stop a member, because the restore may be done already.
  WARDEN_ASSIGN_OR_RETURN(const std::optional<Journal> begun, FindBegun(env.files, options));
  if (begun && !begun->procedure.is_null()) {
    return Status(Code::kFailedPrecondition,
                  "restore " + begun->id +
                      " was started with --kubeadm, which moved the node's manifests aside",
                  {"continue with --kubeadm, or undo it with ", UndoCommand(*begun)});
  }
  // Once the new data is in place, only the report remains to be written.
  const bool is_swapped = begun && begun->state == RunState::kSwapped;
  if (!is_swapped) WARDEN_RETURN_IF_ERROR(CheckOldMembersAreDown(options, env));
  const auto node = machine::MakeStoppedNode();
  MemberRun member{.node = *node, .env = env};
  for (const TitledStage& each : kStages) {
    WARDEN_RETURN_IF_ERROR(RunStage(each.stage, options, member));
  }
  ContinueBackups(options, env);
  return member.journal;
}

// The plan may come from another host, whose CA and keys say nothing about this node's.
Status CheckOwnApiServer(const RunOptions& run, const Files::Path& manifests, const Env& env) {
  if (!run.plan.snapshot.holds_kubernetes) return {};
  const machine::ApiServerFiles server =
      machine::ReadApiServer(env.files, manifests / "kube-apiserver.yaml");
  // An interrupted run must be able to finish.
  WARDEN_ASSIGN_OR_RETURN(const std::optional<Journal> begun, FindBegun(env.files, run));
  if (begun || !server.is_here) return {};
  WARDEN_ASSIGN_OR_RETURN(const auto file, snapshot::OpenStoredFile(env.files, run.readable()));
  WARDEN_ASSIGN_OR_RETURN(const auto keys,
                          mvcc::KeySpace::Open(*file, run.plan.snapshot.database_bytes));
  WARDEN_ASSIGN_OR_RETURN(
      const auto needs, machine::FindApiServerNeeds(keys, run.plan.restored_revision(), env.stop));
  WARDEN_ASSIGN_OR_RETURN(const auto overridden,
                          machine::CheckApiServers({{run.member, server}}, needs, run.ignored));
  for (const std::string& each : overridden) env.progress.Note("RISK " + each);
  return {};
}

}  // namespace

Status CheckOldMembersAreDown(const RunOptions& options, const Env& env) {
  WARDEN_RETURN_IF_ERROR(CheckOldCluster(options, env));
  WARDEN_ASSIGN_OR_RETURN(const std::string down,
                          CheckIsDown(PeerUrlsOf(options.plan, options.member),
                                      options.plan.PlaceOf(options.member)->data_dir, env));
  env.progress.Detail("preflight down: ok: " + down);
  return CheckPeers(options, env);
}

Result<std::string> ChooseMember(const Plan& plan, const std::string& name) {
  if (name.empty() && plan.places.size() == 1) return plan.places.front().name;
  if (!name.empty() && plan.PlaceOf(name) != nullptr) return name;
  return Status(Code::kInvalidArgument, (name.empty() ? "specify this host's member with --member; "
                                                      : "--member " + name + ": ") +
                                            "the members of the plan are " + plan.InitialCluster());
}

Status PlaceMember(RunOptions& run, const PlacementOptions& options, const Env& env) {
  if (run.snapshot.empty()) run.snapshot = run.plan.snapshot.file;
  run.snapshot = std::filesystem::absolute(run.snapshot).lexically_normal();
  WARDEN_RETURN_IF_ERROR(ChoosePlace(run, options, env));
  return options.saves_plan && !options.is_preview ? SaveGeneratedPlan(run.plan, env) : Status();
}

Status PreviewMember(const RunOptions& run, const Env& env) {
  WARDEN_RETURN_IF_ERROR(FindBegun(env.files, run).status());
  MemberDirectories place = *run.plan.PlaceOf(run.member);
  const Files::Path parent = machine::NearestDirectory(env.files, place.data_dir.parent_path());
  // The run creates a missing parent, so check the file system of the directory above it.
  const Files::Path around = place.data_dir.parent_path();
  if (parent != around && parent == around.parent_path()) {
    place.data_dir = place.data_dir.parent_path();
  }
  WARDEN_ASSIGN_OR_RETURN(const OldData old, FindOldData(env.files, place));
  const Preflight preflight =
      CheckBeforeWriting(env.files, run, place, old, run.owner.value_or(old.owner));
  machine::ReportPreflight(preflight.checks, run.ignored, env.progress)
      .IgnoreError("preflight.status has the first failure");
  // The members usually still run during a preview.
  if (const Status down = CheckOldMembersAreDown(run, env); !down.ok()) {
    env.progress.Step("preflight down: not yet: " + down.message());
  }
  return preflight.status;
}

Result<MemberRestore> MemberRestore::Prepare(RunOptions run, const Files::Path& identity_file,
                                             const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(auto unpacked,
                          IfPresent(recovery_point::Unpack(env.files, run.snapshot, identity_file,
                                                           env.progress, env.stop)));
  if (unpacked) run.snapshot = unpacked->name();
  if (unpacked && !unpacked->is_packed() && !run.tool.empty()) {
    // etcd's own tools cannot read a compressed backup in place.
    WARDEN_ASSIGN_OR_RETURN(
        unpacked,
        offsite::UnpackedFile::Open(env.files, run.snapshot,
                                    {.deadline = {.at = SteadyTime::max(), .stop = env.stop}}));
  }
  if (unpacked && unpacked->is_packed()) run.unpacked = unpacked->path();
  MemberRestore restore(std::move(run), env);
  if (unpacked) restore.snapshot_.emplace(*std::move(unpacked));
  const Plan& plan = restore.run_.plan;
  const MemberDirectories& place = *plan.PlaceOf(restore.run_.member);
  WARDEN_ASSIGN_OR_RETURN(restore.lock_, LockRuns(env.files, place.data_dir, place.wal_dir));
  env.progress.Step("plan " + plan.id + ", digest " + ShortDigestOf(plan));
  return restore;
}

Result<Journal> MemberRestore::Execute() {
  Result<Journal> journal = RestoreStopped(run_, env_);
  if (!journal.ok()) return Named(journal.error());
  return journal;
}

Result<Journal> MemberRestore::ExecuteKubeadm(const LocalOptions& options,
                                              machine::NodeProbes& probes,
                                              decltype(LocalContext::ask) ask) {
  if (const Status checked = CheckOwnApiServer(run_, options.manifests, env_); !checked.ok())
    return Named(checked);
  Result<Journal> journal =
      RunLocally(run_, options, {.env = env_, .probes = probes, .ask = std::move(ask)});
  if (!journal.ok()) return Named(journal.error());
  ContinueBackups(run_, env_);
  return journal;
}

Status MemberRestore::Named(const Status& failure) const {
  return snapshot_ ? snapshot_->Named(failure) : failure;
}

}  // namespace warden::restore
