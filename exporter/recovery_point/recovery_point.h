// Answers "which state?" for the commands that restore or read one: a file, a backup of the
// catalogue, a copy at a destination, or a state that is assembled from the continuous archive.
#pragma once

#include <cstdint>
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
#include "exporter/recovery_point/snapshot_file.h"
#include "exporter/recovery_point/target.h"

namespace warden::recovery_point {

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
  // The caller is a restore. Only then a fetched or assembled state becomes a backup. Errors about
  // a backup suggest its copies, and newer backups that "latest" passes over are left to the plan
  // instead of being noted as warnings.
  bool is_for_restore = false;
  // With is_for_restore: the same checks and remarks, but nothing is written into the catalogue.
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

  bool writes_catalogue() const { return is_for_restore && !is_preview; }
};

// Where the snapshot of a request is, and what is known about it before it is read.
struct Location {
  Files::Path path;
  std::optional<backup::Manifest> manifest = {};
  Files::Path catalogue = {};  // empty: none is known
  Files::Path manifest_key_file = {};
  backup::Lineage lineage = {};  // of the catalogue; empty for a file, and if it is unreadable
  // While this object lives, root does nothing in the catalogue that its owner could not do. It is
  // null with Request::opens_keys, because the file is open then.
  std::shared_ptr<ActAsOwner> acting = {};
  bool is_backup = false;  // the source is an id or "latest"
  bool is_latest = false;
  bool has_destinations = false;
  std::vector<std::string> fetch_flags = {};  // what `backup fetch` needs besides the ID
  std::string destination = {};  // that the search has chosen, if the request names none
  // The backups that only destinations have, and the states outside the location being searched.
  std::vector<backup::Manifest> copies = {};
  std::vector<archive::KnownState> elsewhere = {};
  std::string refused = {};  // why newer copies at the destination were not used; may be empty

  // The state that is only read. The manifest is then that of its base; in a preview, it is the
  // manifest that the restore would store.
  std::shared_ptr<ScratchFile> assembled = {};
  // With Request::reads_base: the verified backup on which the archive has built the state at
  // `revision`; may be null. `assembled` then has only the changes after it, or is null.
  std::shared_ptr<const archive::OpenSnapshot> base = {};
  std::int64_t revision = 0;
  std::shared_ptr<TemporaryDirectory> scratch = {};  // has the copies that are only read
  std::string name = {};                             // of the state, for messages
  // The target within the snapshot; nullopt: the target of the request.
  std::optional<RecoveryTarget> target = {};
  Status unwritten = {};  // why "latest" is a backup, although the archive has a newer state
  Findings remarks = {};  // about the choice of the state
  std::vector<backup::RevisionMark> seen = {};  // the newest revisions in the archive
  // With Request::prefers_backup: see ArchivedStates::ListNewerValues.
  std::map<std::string, std::int64_t> newer_values = {};
  // Of the file that was fetched or assembled last, for snapshot::VerifyOptions::known.
  std::shared_ptr<snapshot::Verification> verified = std::make_shared<snapshot::Verification>();

  // The command that replaces a damaged backup with its copy.
  Remedy AdviseFetch(const std::string& id) const;
  // Adds to the error about a damaged backup how another backup can be restored.
  Status WithRemedy(const Status& fault) const;
  // Like backup::Timeline::Load for `catalogue`, but includes `copies`.
  Result<backup::Timeline> LoadTimeline(std::uint64_t cluster_id, const Env& env) const;
};

struct RecoveryPoint {
  Location location;
  RecoveryTarget target;  // within the snapshot; empty if the snapshot was assembled for the target
  offsite::UnpackedFile file;
  // Only with Request::opens_keys, and not if Location::base is the whole state.
  std::optional<SnapshotFile> snapshot = {};

  // Returns the revision at which `snapshot` must be read; without a target it is above all
  // revisions. Notes what is known about a time. `backups` is the directory that knows the times;
  // empty: that of the file. If it is a failure, only a target time fails with it. Also fails as
  // ResolveTarget.
  Result<std::int64_t> FindRevision(const Env& env,
                                    const Result<Files::Path>& backups = Files::Path()) const;
};

// Notes the remarks that are risks.
void NoteRisks(const Findings& remarks, ProgressSink& progress);

// Finds the snapshot, fetches or assembles it if needed, and unpacks it.
// kInvalidArgument: the request cannot be used. kNotFound: the backup does not exist.
// kFailedPrecondition: the backup is in quarantine.
Result<RecoveryPoint> Open(const Request& request, const Env& env);

}  // namespace warden::recovery_point
