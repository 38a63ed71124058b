// Opens the state that a command restores or reads: a file, a local backup, a copy at a
// destination, or a state that is assembled from the continuous archive.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "exporter/archive/bases.h"
#include "exporter/backup/lineage.h"
#include "exporter/backup/manifest.h"
#include "exporter/backup/revision_marks.h"
#include "exporter/base/act_as_owner.h"
#include "exporter/base/env.h"
#include "exporter/base/files.h"
#include "exporter/base/finding.h"
#include "exporter/base/result.h"
#include "exporter/base/temporary_directory.h"
#include "exporter/config/config.h"
#include "exporter/offsite/fetch.h"
#include "exporter/offsite/unpacked.h"
#include "exporter/recovery_point/point.h"
#include "exporter/recovery_point/snapshot_file.h"
#include "exporter/recovery_point/target.h"
#include "exporter/recovery_point/timelines.h"

namespace warden::recovery_point {

class ArchivedStates;

struct Request {
  std::string source;  // a file, the id of a backup, or "latest"
  RecoveryTarget target = {};
  const config::ClusterConfig* cluster = nullptr;  // nullptr without a configuration
  std::string destination = {};                    // the only one to search; empty: all
  offsite::FetchOptions fetch = {};                // its identity also opens an encrypted file

  // The commands differ in the following fields.

  // The source is a path even if it looks like an id, and its manifest is not read.
  bool is_plain_file = false;
  // "latest" without a target is the newest backup and not the end of the archive, which lacks
  // deleted keys.
  bool prefers_backup = false;
  // The caller is a restore. Only then is a fetched or assembled state stored as a backup. Errors
  // about a backup suggest its copies, and warnings about newer backups that "latest" skips are
  // left to the plan.
  bool is_for_restore = false;
  // With is_for_restore: run the same checks, but write nothing to the backup directory.
  bool is_preview = false;
  // Also open the records of the snapshot, in RecoveryPoint::snapshot.
  bool opens_keys = false;
  // With opens_keys: the caller can read Location::base, so no whole snapshot is assembled.
  bool reads_base = false;
  // A backup that this command has already verified and opened. It must not be the wanted state
  // itself, unless the backup directory lists it. May be null.
  std::shared_ptr<const archive::Base> known_base = {};
  // The quota of the restored cluster; nullopt: as the cluster had it.
  std::optional<std::uint64_t> quota_bytes = {};
  // The command changes data, so it fails if the timeline is in doubt. Implied by is_for_restore.
  bool needs_certainty = false;
  std::string source_flag = "--from";  // see ChoiceSyntax

  // The timeline that the words above mean, once they have been resolved (resolve.h).
  std::optional<Timeline> timeline = {};
  std::shared_ptr<ArchivedStates> listed = {};  // see Resolution::listed

  bool writes_backup_dir() const { return is_for_restore && !is_preview; }
};

// Where the snapshot of a request is, and what is known about it before it is read.
struct Location {
  Files::Path path;
  std::optional<backup::Manifest> manifest = {};
  Files::Path backup_dir = {};  // empty if unknown
  Files::Path manifest_key_file = {};
  backup::Lineage lineage = {};  // of `backup_dir`; empty for a file, or if unreadable
  // While this is set, root has only the privileges of the backup directory's owner. It is null
  // with Request::opens_keys, because the file is already open.
  std::shared_ptr<ActAsOwner> acting = {};
  bool is_backup = false;  // the source is an id or "latest"
  bool is_latest = false;
  bool has_destinations = false;
  std::vector<std::string> fetch_flags = {};  // what `backup fetch` needs besides the ID
  std::string destination = {};               // chosen by the search, if the request has none
  // The backups that only destinations have, and the states outside the location being searched.
  std::vector<backup::Brief> copies = {};
  std::vector<archive::KnownState> elsewhere = {};
  std::string refused = {};  // why newer copies at the destination were not used; may be empty

  // The temporary file of an assembled state that is not stored as a backup. `manifest` is then
  // the base's or, in a preview, the one that the restore would store.
  std::shared_ptr<ScratchFile> assembled = {};
  // With Request::reads_base: the verified backup on which the archive has built the state at
  // `revision`; may be null. `assembled` then has only the changes after it, or is null.
  std::shared_ptr<const archive::OpenSnapshot> base = {};
  std::int64_t revision = 0;
  std::shared_ptr<TemporaryDirectory> scratch = {};       // holds copies that are not kept
  std::shared_ptr<TemporaryDirectory> scratch_note = {};  // see backup::NoteScratchFiles
  std::string name = {};                                  // describes the state in messages
  // The target within the snapshot; nullopt: the target of the request.
  std::optional<RecoveryTarget> target = {};
  Status unwritten = {};  // why "latest" is a backup, although the archive has a newer state
  // nullopt for a file without a manifest. If `target` is a time within the snapshot, the revision
  // is the snapshot's until the caller has resolved that time.
  std::optional<ResolvedPoint> point = {};
  Status doubt = {};                            // see Resolution::doubt
  Findings remarks = {};                        // about the choice of the state
  std::vector<backup::RevisionMark> seen = {};  // the newest revisions in the archive
  // With Request::prefers_backup: see ArchivedStates::ListNewerValues.
  std::map<std::string, std::int64_t> newer_values = {};
  // The verification of the last fetched or assembled file, for snapshot::VerifyOptions::known.
  std::shared_ptr<snapshot::Verification> verified = std::make_shared<snapshot::Verification>();

  // The command that replaces a damaged backup with its copy.
  Remedy AdviseFetch(const std::string& id) const;
  // Adds to the error about a damaged backup how another backup can be restored.
  Status WithRemedy(const Status& fault) const;
  // Like backup::Timeline::Load for `backup_dir`, but includes `copies`.
  Result<backup::Timeline> LoadTimeline(std::uint64_t cluster_id, const Env& env) const;
};

struct RecoveryPoint {
  Location location;
  RecoveryTarget target;  // within the snapshot; empty if the snapshot was assembled for the target
  offsite::UnpackedFile file;
  // Only with Request::opens_keys, and not if Location::base is the whole state.
  std::optional<SnapshotFile> snapshot = {};

  // Returns the revision at which to read `snapshot`, or the maximum value if there is no target.
  // Reports how precisely a time was resolved. `backups` is the directory whose manifests supply
  // the times; if empty, the file's directory is used. If it is an error, only a target time fails
  // with it. Also returns the errors of ResolveTarget.
  Result<std::int64_t> FindRevision(const Env& env,
                                    const Result<Files::Path>& backups = Files::Path()) const;
};

// Reports the findings that are warnings or worse.
void NoteRisks(const Findings& remarks, ProgressSink& progress);

// Looks in the backup directory, and at the request's destination if it names one. kNotFound means
// that the state is not there. It then adds the states that are there to Location::elsewhere.
using Locator = std::function<Status(const Request&, const Env&, Location&)>;
// Resolves the request's timeline, and searches all locations for its state. A doubt is an error if
// the command changes data, and a warning otherwise.
Status ResolveAndLocate(Request request, const Locator& locate, const Env& env, Location& found);

// Finds the snapshot, fetches or assembles it if needed, and unpacks it.
// kInvalidArgument: the request cannot be used. kNotFound: the backup does not exist.
// kFailedPrecondition: the backup is in quarantine, or the timeline is in doubt.
Result<RecoveryPoint> Open(const Request& request, const Env& env);

}  // namespace warden::recovery_point
