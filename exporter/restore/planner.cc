#include "exporter/restore/planner.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>
#include <vector>

#include "exporter/backup/catalogue.h"
#include "exporter/backup/jobs.h"
#include "exporter/backup/lineage.h"
#include "exporter/backup/manifest_proof.h"
#include "exporter/backup/revision_marks.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/backup/timeline.h"
#include "exporter/base/text.h"
#include "exporter/machine/api_server.h"
#include "exporter/metrics/instruments.h"
#include "exporter/offsite/round.h"
#include "exporter/recovery_point/lookup.h"
#include "exporter/restore/run/apart.h"
#include "exporter/restore/run/directories.h"
#include "exporter/restore/run/facts.h"
#include "exporter/restore/run/plan_text.h"
#include "exporter/restore/run/succession.h"
#include "exporter/snapshot/stored_file.h"

namespace warden::restore {
namespace {

// Warns about newer backups in the backup directory.
void WarnAboutNewerLocalBackups(const backup::Summary& listing,
                                const recovery_point::Location& source, Findings& remarks) {
  const backup::Manifest& chosen = *source.manifest;
  const std::optional<backup::Manifest>& newest = listing.newest_good;
  const bool is_same_state = newest && newest->cluster_id == chosen.cluster_id &&
                             newest->revision == chosen.revision && !source.seen.empty();
  if (newest && newest->created > chosen.created && !is_same_state) {
    remarks.push_back(
        PlanRisk("backup", "the backup directory has a newer backup, " + newest->id + " from " +
                               FormatTime(newest->created) +
                               "; to restore that backup, specify its ID instead of \"latest\""));
  }
  for (const backup::Unusable& each : listing.UnusableAfter(backup::Brief::Of(chosen))) {
    const bool is_reported = source.refused.find(each.id) != std::string::npos;
    if (is_reported) continue;
    const bool can_fetch = each.may_have_good_copy && source.has_destinations;
    remarks.push_back(
        PlanRisk("backup", "backup " + each.id + " is newer, but " + each.fault +
                               (can_fetch ? "; " + source.AdviseFetch(each.id).Format() : "")));
  }
}

// Warns if another etcd-warden, which shares the lock in etcd, may have taken a newer backup.
Status WarnAboutOtherHosts(Files& files, const recovery_point::Location& source,
                           Findings& remarks) {
  const Files::Path directory = source.backup_dir / backup::kJobsName;
  WARDEN_ASSIGN_OR_RETURN(const bool has_jobs, Exists(files, directory));
  if (!has_jobs) return {};  // Attach would create the directory
  WARDEN_ASSIGN_OR_RETURN(const auto store, backup::JobStore::Attach(files, directory));
  const auto log = MakeStderrLogger(LogLevel::kError, LogFormat::kLogfmt);
  WARDEN_ASSIGN_OR_RETURN(const auto jobs, store.Load(*log));
  const auto newer = std::find_if(jobs.rbegin(), jobs.rend(), [&](const backup::Job& job) {
    return job.done_by_another_warden() && job.created > source.manifest->created;
  });
  if (newer == jobs.rend()) return {};
  remarks.push_back(
      PlanRisk("backup",
               "another host may have a newer backup, from about " + FormatTime(newer->created) +
                   " (" + newer->error + "); make the plan there" +
                   (source.has_destinations
                        ? ", or, if both hosts copy to the same destination, add --destination NAME"
                        : "")));
  return {};
}

// Returns the risks about the origin of the backup, which has a manifest. kDataLoss: the manifest
// is forged.
Result<Findings> CheckManifestSignature(Files& files, const recovery_point::Location& source) {
  const backup::Manifest& manifest = *source.manifest;
  WARDEN_ASSIGN_OR_RETURN(const DigestKeys keys, DigestKeys::Read(source.manifest_key_file));
  // The manifest of a preview is not stored.
  WARDEN_ASSIGN_OR_RETURN(
      const backup::ManifestProof signature,
      source.assembled ? backup::Prove(DumpJson(backup::ToJson(manifest)), keys)
                       : backup::ProveStored(files, source.path.parent_path(), manifest.id, keys));
  if (signature == backup::ManifestProof::kForged) return backup::ForgedManifest(manifest.id);
  Findings remarks;
  if (signature == backup::ManifestProof::kUnsigned) {
    remarks.push_back(PlanRisk("origin",
                               "the backup's manifest is unsigned: the backup was taken before "
                               "manifest_key_file was set, or the signature was removed"));
  } else if (signature == backup::ManifestProof::kNoKey &&
             (manifest.stored || backup::IsFetched(manifest))) {
    remarks.push_back(PlanRisk("origin",
                               "the backup comes from a destination and cannot be authenticated "
                               "without manifest_key_file"));
  }
  return remarks;
}

// Returns a warning for each sign that "latest" is not the newest backup: a newer one is dated in
// the future, damaged or quarantined, or is on another host or at a destination.
Findings WarnAboutNewerBackups(Files& files, const recovery_point::Location& source) {
  Findings remarks;
  if (!source.refused.empty()) remarks.push_back(PlanRisk("backup", source.refused));
  const auto listing = backup::ReadSummary(files, source.backup_dir);
  if (listing.ok()) WarnAboutNewerLocalBackups(**listing, source, remarks);
  for (const Status& read : {listing.status(), WarnAboutOtherHosts(files, source, remarks)}) {
    if (read.ok() || read.code() == Code::kNotFound) continue;
    remarks.push_back(
        PlanRisk("backup", "it is unknown whether a newer backup exists: " + read.message()));
  }
  return remarks;
}

Finding MakePackingNote(const offsite::UnpackedFile& file) {
  const bool is_encrypted = file.layers().front() == "age";
  return PlanNote("snapshot",
                  "the file is packed (" + Join(file.layers(), ", ") +
                      "): etcd's own tools can read it only after it is unpacked" +
                      (is_encrypted ? ", and `restore run` needs --key-file FILE" : ""));
}

Finding MakeWindowNote(const recovery_point::RecoveryWindow& window) {
  const std::string times = window.DescribeTimes();
  return PlanNote("earlier states",
                  "--at-revision restores any of the " + window.DescribeRevisions() +
                      (times.empty() ? "" : ", and --at-time a time from " + times));
}

// Adds the snapshot's recovery window and the target's state to `facts`. `path` is the unpacked
// snapshot. Returns the errors of recovery_point::ResolveTarget and GatherMoment.
Status AddMoment(Files& files, const Files::Path& path,
                 const recovery_point::RecoveryTarget& target, backup::Timeline timeline,
                 const std::stop_token& stop, ReadFacts& facts) {
  const SnapshotFacts& snapshot = facts.facts;
  if (snapshot.taken) timeline.Add({.from = *snapshot.taken, .revision = snapshot.revision});
  const recovery_point::RecoveryWindow window{
      .oldest = std::max<std::int64_t>(snapshot.compact_revision, 1),
      .newest = snapshot.revision,
      .timeline = std::move(timeline)};
  if (window.has_earlier()) facts.remarks.push_back(MakeWindowNote(window));
  if (!target.given()) return {};
  WARDEN_ASSIGN_OR_RETURN(const recovery_point::ResolvedTarget chosen,
                          recovery_point::ResolveTarget(target, window));
  if (chosen.revision < window.first_used()) {
    return {
        Code::kInvalidArgument,
        "every cluster is empty at revision 1, so there is nothing to restore; the snapshot has "
        "the " +
            window.DescribeRevisions()};
  }
  if (chosen.revision == snapshot.revision) {
    if (!chosen.certainty.empty()) {
      facts.remarks.push_back(PlanNote("time", chosen.certainty));
    }
    return {};
  }
  WARDEN_ASSIGN_OR_RETURN(facts.moment, GatherMoment(files, path, snapshot, chosen.revision, stop));
  facts.moment->certainty = chosen.certainty;
  facts.moment->is_vague = chosen.is_vague;
  return {};
}

// Returns every known pair of time and revision, for all clusters in the listing. A previously
// restored cluster has another ID, but clients have seen its revisions too.
std::vector<RevisionPoint> PointsOf(const backup::Summary& listing) {
  std::vector<RevisionPoint> points;
  for (const backup::Brief& backup : listing.backups) {
    const std::uint64_t id = backup.cluster_id;
    points.push_back({.at = backup.started, .revision = backup.revision_before, .cluster_id = id});
    if (backup.revision) {
      points.push_back({.at = backup.created, .revision = *backup.revision, .cluster_id = id});
    }
  }
  return points;
}

// Adds the initial revision of each restored cluster in `seen`, so that its revision bump does not
// count as lost writes.
void AddInitialRevisions(Files& files, const Files::Path& backup_dir,
                         std::vector<RevisionPoint>& seen) {
  const auto lineage = backup::Lineage::Load(files, backup_dir);
  if (!lineage.ok()) return lineage.error().IgnoreError("the reported loss is a lower bound");
  for (const backup::RestoredCluster& each : lineage->restores()) {
    const bool was_seen =
        std::ranges::find(seen, each.cluster_id, &RevisionPoint::cluster_id) != seen.end();
    if (!was_seen || each.revision == 0) continue;
    seen.push_back({.at = each.at, .revision = each.revision, .cluster_id = each.cluster_id});
  }
}

// Adds the revisions that the backup directory has recorded. If it cannot be read, the plan warns
// and assumes that there were more.
void AddSeenRevisions(Files& files, const Files::Path& backup_dir, PlanWishes& cluster_options) {
  const Result<backup::SummaryPtr> listing = backup::ReadSummary(files, backup_dir);
  if (!listing.ok()) {
    cluster_options.unseen = listing.error().message();
    return;
  }
  std::ranges::copy(PointsOf(**listing), std::back_inserter(cluster_options.seen));
  std::set<std::uint32_t> member_lists;
  for (const backup::Brief& backup : (*listing)->backups) {
    if (!member_lists.insert(backup.members_digest).second) continue;
    const auto manifest = backup::LoadManifest(files, backup_dir, backup)
                              .IgnoreError("the plan asks for the names that stay unknown");
    if (manifest) std::ranges::copy(manifest->members, std::back_inserter(cluster_options.listed));
  }
  const auto marks = backup::LoadRevisionMarks(files, backup_dir);
  if (!marks.ok()) {
    cluster_options.unseen = marks.error().message();
    return;
  }
  for (const backup::RevisionMark& mark : *marks) {
    cluster_options.seen.push_back(
        {.at = mark.at, .revision = mark.revision, .cluster_id = mark.cluster_id});
  }
  AddInitialRevisions(files, backup_dir, cluster_options.seen);
}

// A new host has only the backup that it fetched. Later copies show the revisions that clients have
// seen, including the bump of an earlier restore.
Status AddSeenAtDestination(const recovery_point::Request& request, const Env& env,
                            PlanWishes& cluster_options) {
  constexpr std::chrono::minutes kListingTimeout{5};
  WARDEN_ASSIGN_OR_RETURN(
      const config::DestinationConfig* destination,
      recovery_point::ChooseDestination(*request.cluster, request.destination, "--destination"));
  metrics::Instruments instruments;
  WARDEN_ASSIGN_OR_RETURN(
      const offsite::Round round,
      offsite::ReadDestination(offsite::CopySourceOf(*request.cluster), *destination,
                               {.unproven = request.fetch.unproven}, {env, instruments},
                               env.After(kListingTimeout)));
  for (const auto& [id, copy] : round.copies) {
    cluster_options.seen.push_back({.at = copy.created,
                                    .revision = copy.revision.value_or(copy.revision_before),
                                    .cluster_id = copy.cluster_id});
  }
  if (!round.listing) return {Code::kPermissionDenied, "the destination cannot be listed"};
  for (const auto& [id, reason] : round.rejected) {
    if (offsite::IsAboutDestination(reason.code())) return reason;
  }
  return {};
}

// Verifies the snapshot and its origin.
Result<ReadFacts> VerifySource(const recovery_point::RecoveryPoint& point, const Env& env) {
  const recovery_point::Location& source = point.location;
  Findings remarks;
  if (source.manifest) {
    WARDEN_ASSIGN_OR_RETURN(remarks, CheckManifestSignature(env.files, source));
  } else if (!source.manifest_key_file.empty()) {
    remarks.push_back(PlanRisk("origin",
                               "the snapshot has no readable manifest, so it cannot be "
                               "authenticated with manifest_key_file"));
  }
  Result<ReadFacts> facts =
      GatherFacts(env.files, point.file.path(), source.manifest,
                  {.stop = env.stop,
                   .progress = env.progress.Measure(source.path.filename().string()),
                   .known = source.verified.get()},
                  source.path);
  if (!facts.ok()) {
    const Status fault = point.file.Named(facts.error());
    return fault.code() == Code::kDataLoss ? source.WithRemedy(fault) : fault;
  }
  if (source.assembled) facts->facts.backup_id.clear();  // no such backup exists
  if (!point.file.layers().empty()) facts->remarks.push_back(MakePackingNote(point.file));
  if (source.is_latest) {
    std::ranges::move(WarnAboutNewerBackups(env.files, source), std::back_inserter(remarks));
  }
  remarks.insert(remarks.end(), source.remarks.begin(), source.remarks.end());
  std::ranges::move(remarks, std::back_inserter(facts->remarks));
  return facts;
}

// Adds what the restored keys mean for their clients. `path` is the unpacked snapshot.
Status AddClients(const Files::Path& path, const PlanOptions& options,
                  const machine::ApiServerFiles& api_server, const Env& env, ReadFacts& read) {
  WARDEN_ASSIGN_OR_RETURN(const auto file, snapshot::OpenStoredFile(env.files, path));
  WARDEN_ASSIGN_OR_RETURN(const auto keys, mvcc::KeySpace::Open(*file, read.facts.database_bytes));
  const std::int64_t revision = read.moment ? read.moment->planned.revision : read.facts.revision;
  if (read.facts.holds_kubernetes) {
    WARDEN_ASSIGN_OR_RETURN(const machine::ApiServerNeeds needs,
                            machine::FindApiServerNeeds(keys, revision, env.stop));
    std::ranges::move(machine::RemarkOnApiServer(api_server, needs),
                      std::back_inserter(read.remarks));
  }
  if (!read.may_have_claims) return {};
  WARDEN_ASSIGN_OR_RETURN(const auto claims, mvcc::FindClaims(keys, revision, env.stop));
  read.leaders = recovery_point::DecideOnLeaders(claims, options.leaders, options.current, env);
  return {};
}

}  // namespace

Result<Plan> CreatePlan(PlanOptions options, const Env& env) {
  PlanWishes& cluster_options = options.cluster;
  const bool assumes_data_dirs =
      cluster_options.data_dirs.usual.empty() && cluster_options.data_dirs.by_name.empty();
  if (assumes_data_dirs) cluster_options.data_dirs.usual = kUsualDataDir;
  // Read the host's files before dropping to the privileges of the backup directory's owner.
  const auto installed = machine::FindInstalled(env.files, machine::ThisMachine());
  const machine::ApiServerFiles api_server = machine::ReadApiServer(env.files);
  options.source.is_for_restore = true;
  options.source.is_preview = options.is_preview;
  WARDEN_ASSIGN_OR_RETURN(const recovery_point::RecoveryPoint point,
                          recovery_point::Open(options.source, env));
  if (options.source.destination.empty()) options.source.destination = point.location.destination;
  WARDEN_ASSIGN_OR_RETURN(ReadFacts facts, VerifySource(point, env));
  if (options.on_verified) WARDEN_RETURN_IF_ERROR(options.on_verified(point.file.path()));
  backup::Timeline timeline;
  if (const Files::Path& backup_dir = point.location.backup_dir; !backup_dir.empty()) {
    WARDEN_ASSIGN_OR_RETURN(const ActAsOwner acting, ActAsOwner::Of(backup_dir));
    // A restore from a destination creates the backup directory, but its preview does not.
    const bool is_new =
        point.location.scratch && env.files.Stat(backup_dir).status().code() == Code::kNotFound;
    if (!is_new) AddSeenRevisions(env.files, backup_dir, cluster_options);
    const bool is_bumped = cluster_options.bump == PlanWishes::Bump::kAsNeeded
                               ? facts.facts.holds_kubernetes
                               : cluster_options.bump != PlanWishes::Bump::kNone;
    if (is_bumped && !options.source.destination.empty() && !point.location.is_latest) {
      const Status listed = AddSeenAtDestination(options.source, env, cluster_options);
      if (!listed.ok()) cluster_options.unseen = listed.message();
    }
    for (const backup::RevisionMark& mark : point.location.seen) {
      cluster_options.seen.push_back(
          {.at = mark.at, .revision = mark.revision, .cluster_id = mark.cluster_id});
    }
    timeline = point.location.LoadTimeline(facts.facts.cluster_id, env)
                   .IgnoreError("a time is then refused or reported as vague")
                   .value_or(backup::Timeline());
  }
  WARDEN_RETURN_IF_ERROR(point.file.Named(
      AddMoment(env.files, point.file.path(), point.target, std::move(timeline), env.stop, facts)));
  WARDEN_RETURN_IF_ERROR(
      point.file.Named(AddClients(point.file.path(), options, api_server, env, facts)));
  WARDEN_ASSIGN_OR_RETURN(Plan plan, MakePlan(facts, cluster_options, env.clock.Now()));
  plan.assumes_data_dirs = assumes_data_dirs;
  plan.verified_file = facts.verified_file;
  plan.point = point.location.point;
  if (plan.point) plan.point->revision = plan.restored_revision();
  if (!installed.ok()) {
    // Each run examines its own host again.
    plan.remarks.insert(plan.remarks.begin(),
                        PlanRisk("etcd of this host", installed.error().message()));
    return plan;
  }
  AssumeDirectories(plan, *installed);
  plan.distribution = FindDistribution(plan, *installed);
  WARDEN_RETURN_IF_ERROR(CheckHints(plan, *installed));
  return plan;
}

Status RemarkOnListeners(Plan& plan, const Env& env) {
  if (StandsApart(plan)) {
    WARDEN_ASSIGN_OR_RETURN(const Listeners old, FindOldListeners(plan, env));
    if (!old.answered.empty()) {
      plan.remarks.push_back(PlanNote("source cluster", DescribeApart(plan, old.answered)));
    }
  }
  WARDEN_ASSIGN_OR_RETURN(const Listeners listeners, FindListeners(plan, "", env));
  const std::string must = ": stop every old member before you restore the first member";
  if (const std::string caveats = DescribeDoubts(listeners); !caveats.empty()) {
    const auto first_note = std::ranges::find(plan.remarks, Severity::kNote, &Finding::severity);
    plan.remarks.insert(first_note, PlanNote("peers", caveats + must));
  }
  if (!listeners.answered.empty()) {
    plan.remarks.insert(
        plan.remarks.begin(),
        PlanRisk("peers", "a process is listening at " + Join(listeners.answered, ", ") + must));
  }
  return {};
}

Status PublishPlan(Files& files, Plan& plan, const Files::Path& path, WallTime now) {
  WARDEN_ASSIGN_OR_RETURN(const bool exists, Exists(files, path));
  if (exists) {
    return {Code::kAlreadyExists, "--output " + path.string() + ": the file already exists",
            "choose another file"};
  }
  plan.remarks.push_back(RemarkOnBackups(files, plan, plan.snapshot.file, now));
  const auto pinned = PinSource(files, plan, Files::Path(plan.snapshot.file).parent_path(), now);
  if (!pinned.ok()) {
    plan.remarks.insert(plan.remarks.begin(), PlanRisk(kPinSubject, pinned.error().message()));
  } else if (!pinned->empty()) {
    plan.remarks.push_back(PlanNote(kPinSubject, *pinned));
  }
  return SavePlan(files, path, plan);
}

}  // namespace warden::restore
