#include "exporter/recovery_point/recovery_point.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <span>
#include <utility>
#include <vector>

#include "exporter/backup/local_forms.h"
#include "exporter/backup/manifest_proof.h"
#include "exporter/backup/scratch_note.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/base/sha256.h"
#include "exporter/base/text.h"
#include "exporter/recovery_point/archived.h"
#include "exporter/recovery_point/copies.h"
#include "exporter/recovery_point/locate_archived.h"
#include "exporter/recovery_point/lookup.h"
#include "exporter/recovery_point/other_clusters.h"
#include "exporter/recovery_point/resolve.h"
#include "exporter/recovery_point/search.h"
#include "exporter/snapshot/stored_file.h"

namespace warden::recovery_point {
namespace {

// Says which newer copies were not used: the newest, and how many more.
std::string DescribeRefused(const std::vector<std::string>& refused) {
  if (refused.empty()) return "";
  const std::size_t others = refused.size() - 1;
  return "a newer copy at the destination was not used: " + refused.front() +
         (others == 0 ? "" : "; and " + std::to_string(others) + " more");
}

Status CheckQuarantine(const Request& request, const Location& found) {
  const backup::Manifest& manifest = *found.manifest;
  if (manifest.quarantined.empty()) return {};
  const std::string cause =
      "backup " + manifest.id + " is in quarantine (" + ToSingleLine(manifest.quarantined) + ")";
  Remedy remedy = (request.is_for_restore
                       ? "to restore this backup anyway, specify its file instead of its ID: "
                       : "to use this backup anyway, specify its file: ") +
                  found.path.string();
  if (request.is_for_restore && request.destination.empty() && found.has_destinations &&
      manifest.failed_drill()) {
    remedy = found.AdviseFetch(manifest.id).Then("; ").Then(remedy);
  }
  return {Code::kFailedPrecondition, cause, remedy};
}

// A restore keeps the backup, as `backup fetch` does. Other commands use a scratch directory.
Result<CopyRequest> PrepareFetch(const Request& request, const std::string& name, const Env& env,
                                 Location& found) {
  CopyRequest copy{.cluster = *request.cluster, .name = name, .fetch = request.fetch};
  if (request.writes_backup_dir()) return copy;
  WARDEN_ASSIGN_OR_RETURN(found.scratch, TemporaryDirectory::Create(env.files, ScratchDirectory()));
  copy.scratch = found.scratch->path();
  return copy;
}

Result<backup::Manifest> FetchCopy(const Request& request, const Env& env, Location& found) {
  WARDEN_ASSIGN_OR_RETURN(
      const config::DestinationConfig* destination,
      ChooseDestination(*request.cluster, request.destination, "--destination"));
  WARDEN_ASSIGN_OR_RETURN(const auto copy, PrepareFetch(request, request.source, env, found));
  std::vector<std::string> refused;
  Result<backup::Manifest> fetched = FetchFrom(*destination, copy, env, refused);
  found.refused = DescribeRefused(refused);
  return fetched;
}

// Returns the backup's manifest, after fetching the backup if the request specifies a destination.
Result<backup::Manifest> ProvideBackup(const Request& request, const Env& env, Location& found) {
  if (!request.destination.empty()) return FetchCopy(request, env, found);
  if (!request.is_for_restore) return FindBackupAndWarn(found.backup_dir, request.source, env);
  auto manifest = FindBackup(env.files, found.backup_dir, request.source, env.clock.Now());
  if (manifest.status().code() != Code::kDataLoss) return manifest;
  found.name = request.source;
  return found.WithRemedy(manifest.error());
}

// Retries for a very recent time, because the daemon takes a few seconds to record how far the
// archive is complete.
Result<bool> LocateArchivedWithRetries(const Request& request, const Env& env, Location& found) {
  constexpr int kSecondsMax = 10;
  const Result<archive::Moment> wanted = request.target.Parse();
  for (int tries = 1;; ++tries) {
    Result<bool> is_archived = LocateArchived(request, env, found);
    if (is_archived.ok() || !wanted.ok() || !wanted->time || tries == kSecondsMax)
      return is_archived;
    const Nanoseconds age = env.clock.Now() - *wanted->time;
    const Result<bool> has_daemon = env.files.IsLocked(found.backup_dir / backup::kLockName);
    const bool is_recent = age >= Seconds(0) && age < Seconds(kSecondsMax);
    if (!is_recent || !has_daemon.ok() || !*has_daemon || env.stop.stop_requested())
      return is_archived;
    Pause(Seconds(1), env.stop);
  }
}

Status LocateState(const Request& request, const Env& env, Location& found) {
  if (request.source == kLatest || request.timeline) {
    const Result<bool> is_archived = LocateArchivedWithRetries(request, env, found);
    if (!is_archived.ok() && !request.target.given()) {
      return is_archived.error().AndRemedy(
          {"to use a backup without the archive, specify its ID from ", {"backup list"}});
    }
    WARDEN_RETURN_IF_ERROR(is_archived.status());
    if (*is_archived) return {};
    found.scratch.reset();
  }
  Request of_backup = request;
  of_backup.source = BackupOn(request.timeline, request.source);
  WARDEN_ASSIGN_OR_RETURN(found.manifest, ProvideBackup(of_backup, env, found));
  const Files::Path directory = found.scratch ? found.scratch->path() : found.backup_dir;
  found.path = snapshot::FindStoredFile(env.files, directory / found.manifest->file);
  WARDEN_RETURN_IF_ERROR(CheckQuarantine(request, found));
  WARDEN_ASSIGN_OR_RETURN(const DigestKeys keys, DigestKeys::Read(found.manifest_key_file));
  if (backup::IsForged(env.files, directory, found.manifest->id, keys)) {
    return backup::ForgedManifest(found.manifest->id);
  }
  // The search continues at the destinations.
  if (request.destination.empty() && found.manifest->local.form == backup::LocalForm::kOffloaded) {
    return {Code::kNotFound, "backup " + found.manifest->id + " is stored only off-site",
            found.has_destinations ? Remedy() : Remedy("configure its destination again")};
  }
  return request.source == kLatest ? Status() : RelateToArchive(request, env, found);
}

Status LocateBackup(const Request& request, const Env& env, Location& found) {
  if (request.cluster == nullptr) {
    return {Code::kInvalidArgument, "--config.file is required to find backup " + request.source};
  }
  if (!request.cluster->backup) {
    return {Code::kInvalidArgument,
            "--from " + request.source + ": no backup directory is configured for the cluster",
            "specify a snapshot file"};
  }
  found.is_backup = true;
  WARDEN_ASSIGN_OR_RETURN(ActAsOwner acting, EnterCatalogue(env.files, found.backup_dir));
  found.acting = std::make_shared<ActAsOwner>(std::move(acting));
  found.has_destinations = !request.cluster->backup->destinations.empty();
  if (std::ranges::any_of(request.cluster->backup->destinations,
                          &config::DestinationConfig::encrypts)) {
    const Files::Path& identity = request.fetch.identity_file;
    found.fetch_flags = {"--key-file", identity.empty() ? "recovery.key" : identity.string()};
  }
  WARDEN_RETURN_IF_ERROR(ResolveAndLocate(request, LocateState, env, found));
  if (found.name.empty()) found.name = found.manifest->id;
  found.lineage = backup::Lineage::Load(env.files, found.backup_dir)
                      .IgnoreError("a restored cluster then counts as foreign")
                      .value_or(backup::Lineage());
  return {};
}

Status LocateFile(const Request& request, const Env& env, Location& found) {
  if (!request.destination.empty()) {
    return {Code::kInvalidArgument,
            request.cluster == nullptr
                ? "--destination can be used only together with "
                  "--config.file, which has the destinations"
                : "--destination can be used only with a backup ID or \"latest\", not with a file"};
  }
  found.path = std::filesystem::absolute(request.source).lexically_normal();
  Result<std::optional<backup::Manifest>> manifest = FindManifestOf(env.files, found.path);
  if (manifest.ok()) {
    found.manifest = *std::move(manifest);
  } else {
    // The file can be used without its manifest.
    env.progress.Note(
        "the snapshot cannot be compared with its manifest, because the manifest cannot be read: " +
        manifest.error().message());
  }
  // A directory of copies has manifests, but is not a backup directory.
  const bool is_in_catalogue = found.manifest && !found.manifest->stored;
  if (found.backup_dir.empty() && is_in_catalogue) found.backup_dir = found.path.parent_path();
  if (found.manifest && !is_in_catalogue && request.is_for_restore)
    found.remarks = ListAdjacentArchiveRisks(env.files, found.path, *found.manifest);
  if (!is_in_catalogue || !request.is_for_restore) return {};
  // The archive is next to the file, so no configuration is needed.
  config::ClusterConfig beside;
  beside.backup.emplace().directory = found.path.parent_path();
  beside.backup->manifest_key_file = found.manifest_key_file;
  Request related = request;
  related.cluster = &beside;
  WARDEN_ASSIGN_OR_RETURN(const ActAsOwner acting, ActAsOwner::Of(beside.backup->directory));
  return RelateToArchive(related, env, found);
}

// Returns the ID if the path is the marker of an offloaded backup, which is what `ls` shows.
std::string IdOfMarker(const Files::Path& path) {
  const std::string name = path.filename().string();
  const std::string id = name.substr(0, name.find('.'));
  const bool is_marker =
      backup::IsId(id) && name == backup::LocalFileName(id, backup::LocalForm::kOffloaded);
  return is_marker ? id : "";
}

// Describes the state of a backup that is used without the archive.
ResolvedPoint PointOfBackup(const backup::Manifest& backup, const RecoveryTarget& target) {
  const auto wanted = target.Parse().IgnoreError("the caller fails when it resolves the target");
  return {.cluster_id = backup.cluster_id,
          .backup_id = backup.id,
          .host = backup.host,
          .revision = target.revision.value_or(backup.revision.value_or(backup.revision_before)),
          .time = wanted && wanted->time ? *wanted->time : backup.data_time()};
}

Status LocateOnTimeline(const Request& request, const Locator& locate, const Env& env,
                        Location& found) {
  Location attempt = found;
  attempt.is_latest =
      request.source == kLatest && (!request.timeline || request.timeline->has_newest_backup);
  WARDEN_RETURN_IF_ERROR(SearchCatalog(request, locate, env, attempt));
  found = std::move(attempt);
  return {};
}

// What the downloaded backup and the assembled state take in TMPDIR.
std::uint64_t CountScratchBytes(Files& files, const Location& found) {
  const std::uint64_t downloaded = found.scratch && found.manifest ? found.manifest->size_bytes : 0;
  if (!found.assembled) return downloaded;
  const auto file = files.Open(found.assembled->path());
  const Result<FileState> state = file.ok() ? (*file)->State() : file.error();
  return downloaded + (state.ok() ? state->size_bytes : 0);
}

Result<Location> Locate(Request request, const Env& env) {
  if (const std::string id = IdOfMarker(request.source); !id.empty()) {
    if (request.is_plain_file || request.cluster == nullptr) {
      return Status(Code::kFailedPrecondition,
                    request.source + " only marks a backup that is stored off-site",
                    "specify its ID instead: " + id);
    }
    request.source = id;
  }
  Location found{.path = request.source};
  if (request.is_plain_file || !NamesBackup(request.source)) found.name = request.source;
  if (request.is_plain_file) return found;
  if (request.cluster != nullptr && request.cluster->backup) {
    found.backup_dir = request.cluster->backup->directory;
    found.manifest_key_file = request.cluster->backup->manifest_key_file;
  }
  WARDEN_RETURN_IF_ERROR(NamesBackup(request.source) ? LocateBackup(request, env, found)
                                                     : LocateFile(request, env, found));
  found.scratch_note =
      backup::NoteScratchFiles(env.files, found.backup_dir, CountScratchBytes(env.files, found));
  if (!found.point && found.manifest) {
    found.point = PointOfBackup(*found.manifest, request.target);
    if (found.target && found.target->revision) found.point->revision = *found.target->revision;
  }
  if (found.point) {
    found.point->destination =
        request.destination.empty() ? found.destination : request.destination;
    found.point->doubt = found.doubt.cause();
  }
  if (const Result<DigestKeys> keys = DigestKeys::Read(found.manifest_key_file);
      keys.ok() && !keys->warning().empty()) {
    found.remarks.push_back(
        {.severity = Severity::kWarning, .subject = "origin", .found = keys->warning()});
  }
  return found;
}

Result<std::int64_t> NewestRevisionOf(const mvcc::KeySpace& keys) {
  std::int64_t newest = std::max<std::int64_t>(keys.contents().compaction().revision, 1);
  WARDEN_RETURN_IF_ERROR(keys.ForEach(
      [&](const mvcc::Entry& entry) {
        newest = std::max(newest, entry.record.revision.main);
        return true;
      },
      {}));
  return newest;
}

// The trailer's checksum covers the database, and the manifest authenticates the trailer.
Status CompareTrailer(Files& files, const Location& found) {
  if (!found.is_backup || found.assembled || found.manifest->database_sha256.empty()) return {};
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<ReadableFile> file,
                          snapshot::OpenStoredFile(files, found.path));
  std::string trailer(kSha256Bytes, '\0');
  WARDEN_RETURN_IF_ERROR(file->ReadAt(found.manifest->size_bytes - kSha256Bytes,
                                      std::as_writable_bytes(std::span(trailer)))
                             .status());
  if (FormatHex(trailer) == found.manifest->database_sha256) return {};
  return found.WithRemedy({Code::kDataLoss, "the file of backup " + found.manifest->id +
                                                " has changed since the backup was taken"});
}

}  // namespace

void NoteRisks(const Findings& remarks, ProgressSink& progress) {
  for (const Finding& remark : remarks) {
    if (remark.severity >= Severity::kWarning) progress.Note("warning: " + remark.found);
  }
}

Status ResolveAndLocate(Request request, const Locator& locate, const Env& env, Location& found) {
  request.fetch.verified = found.verified;
  WARDEN_ASSIGN_OR_RETURN(const Resolution resolution, Resolve(request, env));
  request.listed = resolution.listed;
  const bool needs_certainty = request.needs_certainty || request.is_for_restore;
  found.doubt = resolution.doubt;
  if (needs_certainty && !found.doubt.ok()) {
    NoteRisks(resolution.remarks, env.progress);
    return found.doubt;
  }
  request.timeline = resolution.timeline;
  Status located = LocateOnTimeline(request, locate, env, found);
  if (!located.ok()) {
    // Without the archive, the times of the backups can still resolve a time within a backup.
    const bool may_be_within = request.timeline && request.source != kLatest &&
                               request.target.by_time() && located.code() == Code::kNotFound;
    if (located.code() == Code::kCancelled) return located;
    if (!resolution.local && !may_be_within) {
      // If nothing was found, the error names the destinations that could not be searched.
      if (located.code() != Code::kNotFound) NoteRisks(resolution.remarks, env.progress);
      return located;
    }
    if (resolution.local) {
      found.doubt =
          located
              .WithContext("the newer data at " + request.timeline->destination + " cannot be used")
              .AndRemedy("to do without it, use " +
                         DescribeChoice(*resolution.local, SyntaxOf(request), env.clock.Now()));
      if (needs_certainty) return found.doubt.WithCode(Code::kFailedPrecondition);
    }
    request.timeline = resolution.local;
    if (!LocateOnTimeline(request, locate, env, found).ok()) return located;
  }
  found.remarks.insert(found.remarks.end(), resolution.remarks.begin(), resolution.remarks.end());
  if (!found.doubt.ok()) found.remarks.push_back(WarnOfDoubt(found.doubt));
  return {};
}

Remedy Location::AdviseFetch(const std::string& id) const {
  Invocation fetch{"backup fetch", {id}};
  fetch.arguments.insert(fetch.arguments.end(), fetch_flags.begin(), fetch_flags.end());
  return {"to replace it with its off-site copy, run ", std::move(fetch)};
}

Status Location::WithRemedy(const Status& fault) const {
  if (!is_backup) return fault;
  Status advised = fault.AndRemedy({"choose another backup from ", {"backup list"}});
  // An assembled state has no copy.
  if (!has_destinations || assembled) return advised;
  return advised.AndRemedy(AdviseFetch(manifest ? manifest->id : name));
}

Result<backup::Timeline> Location::LoadTimeline(std::uint64_t cluster_id, const Env& env) const {
  WARDEN_ASSIGN_OR_RETURN(const ActAsOwner owner, ActAsOwner::Of(backup_dir));
  WARDEN_ASSIGN_OR_RETURN(const auto local, IfPresent(backup::ReadSummary(env.files, backup_dir)));
  std::vector<backup::Brief> backups = local ? (*local)->backups : std::vector<backup::Brief>();
  std::ranges::copy(copies, std::back_inserter(backups));
  std::ranges::stable_sort(backups, std::greater(), &backup::Brief::created);
  const auto marks = backup::LoadRevisionMarks(env.files, backup_dir)
                         .IgnoreError("later times stay unknown")
                         .value_or(std::vector<backup::RevisionMark>());
  return backup::TimelineOf(backups, marks, cluster_id, env.clock.Now());
}

Result<std::int64_t> RecoveryPoint::FindRevision(const Env& env,
                                                 const Result<Files::Path>& backups) const {
  WARDEN_RETURN_IF_ERROR(target.Parse().status());
  if (!target.given()) return std::numeric_limits<std::int64_t>::max();
  const mvcc::KeySpace& keys = snapshot->keys();
  RecoveryWindow window{.oldest = std::max<std::int64_t>(keys.contents().compaction().revision, 1)};
  WARDEN_ASSIGN_OR_RETURN(window.newest, NewestRevisionOf(keys));
  const auto load_timeline = [&]() -> Result<backup::Timeline> {
    if (location.is_backup) return location.LoadTimeline(location.manifest.value().cluster_id, env);
    WARDEN_RETURN_IF_ERROR(backups.status());
    return FindTimeline(location.path, *backups, env);
  };
  Result<backup::Timeline> timeline = load_timeline();
  // For a revision, the times only help to find another backup.
  if (!timeline.ok() && target.by_time()) return timeline.error();
  if (timeline.ok()) window.timeline = *std::move(timeline);
  WARDEN_ASSIGN_OR_RETURN(const ResolvedTarget resolved, ResolveTarget(target, window));
  if (!resolved.certainty.empty()) env.progress.Note(resolved.certainty);
  return resolved.revision;
}

Result<RecoveryPoint> Open(const Request& request, const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(Location found, Locate(request, env));
  Result<offsite::UnpackedFile> file =
      Unpack(env.files, found.path, request.fetch.identity_file, env.progress, env.stop);
  if (!file.ok()) {
    const Code code = file.error().code();
    const bool is_damaged = code == Code::kNotFound || code == Code::kDataLoss;
    return is_damaged ? found.WithRemedy(file.error()) : file.error();
  }
  found.path = file->name();  // the backup may have been compressed
  RecoveryPoint point{
      .location = std::move(found), .target = request.target, .file = *std::move(file)};
  if (point.location.target) point.target = *point.location.target;
  if (!request.is_for_restore) NoteRisks(point.location.remarks, env.progress);
  if (request.opens_keys) {
    if (!point.location.base || point.location.assembled) {
      const Remedy if_damaged = point.location.WithRemedy({Code::kDataLoss, ""}).remedy();
      Result<SnapshotFile> opened = SnapshotFile::Open(env.files, point.file);
      if (opened.status().code() == Code::kDataLoss) return opened.error().AndRemedy(if_damaged);
      WARDEN_ASSIGN_OR_RETURN(point.snapshot, std::move(opened));
      point.snapshot->AdviseIfDamaged(if_damaged);
      WARDEN_RETURN_IF_ERROR(CompareTrailer(env.files, point.location));
    }
    // The file is open now. Without its directory, a killed command leaves nothing behind.
    point.location.scratch.reset();
    point.location.acting.reset();
  }
  return point;
}

}  // namespace warden::recovery_point
