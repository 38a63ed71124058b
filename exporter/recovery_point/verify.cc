#include "exporter/recovery_point/verify.h"

#include <algorithm>
#include <utility>

#include "exporter/backup/local_forms.h"
#include "exporter/backup/origins.h"
#include "exporter/backup/quarantine.h"
#include "exporter/base/text.h"
#include "exporter/base/version.h"
#include "exporter/mvcc/hashes.h"
#include "exporter/recovery_point/copies.h"
#include "exporter/recovery_point/lookup.h"
#include "exporter/recovery_point/recovery_point.h"
#include "exporter/recovery_point/resolve.h"

namespace warden::recovery_point {
namespace {

Result<RecoveryPoint> OpenPlainFile(const std::string& path, const Files::Path& identity_file,
                                    const Env& env) {
  return Open({.source = path, .fetch = {.identity_file = identity_file}, .is_plain_file = true},
              env);
}

Result<snapshot::Verification> VerifyUnpacked(const offsite::UnpackedFile& file, bool with_digests,
                                              const Env& env) {
  Result<snapshot::Verification> verification =
      snapshot::VerifyFile(env.files, file.path(),
                           {.with_digests = with_digests,
                            .stop = env.stop,
                            .progress = env.progress.Measure(file.name().filename().string())});
  if (!verification.ok()) return file.Named(verification.error());
  for (std::string& finding : verification->transport) finding = file.Named(std::move(finding));
  return verification;
}

// Compares a backup or a copy with its manifest, which detects more than the file's structure can.
// Fails if the manifest cannot be read or the backup is quarantined.
Status CompareWithManifest(Files& files, const Files::Path& path,
                           snapshot::Verification& verification) {
  WARDEN_ASSIGN_OR_RETURN(const std::optional<backup::Manifest> manifest,
                          FindManifestOf(files, path));
  if (!manifest) return {};
  if (verification.size_bytes != manifest->size_bytes) {
    verification.transport.push_back("the size of the file differs from the manifest, which has " +
                                     std::to_string(manifest->size_bytes) + " bytes");
  } else if (!verification.sha256.empty() && verification.sha256 != manifest->sha256) {
    verification.transport.emplace_back("the SHA-256 of the file differs from the manifest");
  }
  if (manifest->quarantined.empty()) return {};
  return Status(Code::kDataLoss, path.string() + ": in quarantine: " + manifest->quarantined);
}

VerifiedFile VerifyWithManifest(const offsite::UnpackedFile& file, bool with_digests,
                                const Env& env) {
  Result<snapshot::Verification> verification = VerifyUnpacked(file, with_digests, env);
  if (!verification.ok()) return {.path = file.name(), .failure = verification.error()};
  Status failure = CompareWithManifest(env.files, file.name(), *verification);
  return {.path = file.name(),
          .layers = file.layers(),
          .verification = *std::move(verification),
          .failure = std::move(failure)};
}

Result<StockStatus> ReadStockStatus(const SnapshotFile& file, const mvcc::Inspection& inspection) {
  WARDEN_ASSIGN_OR_RETURN(const mvcc::StatusHash hash,
                          mvcc::HashForStatus(file.keys().database(), {}));
  StockStatus status{.hash = hash.hash,
                     .revision = inspection.census.last().main,
                     .total_keys = hash.entries,
                     .total_bytes = inspection.used_bytes,
                     .version = inspection.contents.storage_version};
  // etcd stores a storage version only since 3.6.
  status.is_since_3_6 = VersionAtLeast(status.version, 3, 6);
  // etcdutl counts the records that only raise the revision as one more key.
  if (status.is_since_3_6) {
    status.total_keys = inspection.census.live_keys() + (inspection.census.was_raised() ? 1 : 0);
  }
  return status;
}

std::string FindDamageInAnyForm(const config::BackupConfig& config,
                                const backup::Manifest& manifest, const Env& env) {
  if (manifest.local.form != backup::LocalForm::kOffloaded) {
    return backup::FindDamage(env.files, config.directory, manifest);
  }
  const Status verified = VerifyAnyCopy(config, manifest, env);
  return verified.ok() ? "" : ToSingleLine(verified.message());
}

}  // namespace

Result<BackupVerifyReport> VerifyBackups(const config::ClusterConfig& cluster,
                                         const std::vector<std::string>& names, const Env& env) {
  const config::BackupConfig& config = cluster.backup.value();
  const Files::Path& directory = config.directory;
  WARDEN_ASSIGN_OR_RETURN(const backup::Listing listing, backup::ListBackups(env.files, directory));
  BackupVerifyReport report;
  std::vector<backup::Manifest> chosen;
  for (const std::string& name : names) {
    WARDEN_ASSIGN_OR_RETURN(const backup::Manifest named, ResolveBackup(cluster, name, env));
    chosen.push_back(named);
    if (name != kLatest) continue;
    // Scripts check the backup directory this way, so a copy must not hide that it is empty.
    WARDEN_RETURN_IF_ERROR(FindBackup(env.files, directory, name, env.clock.Now()).status());
    const auto newer = backup::Summarize(listing)->UnusableAfter(backup::Brief::Of(named));
    if (std::ranges::any_of(newer, &backup::Unusable::is_damaged)) report.ok = false;
  }
  if (names.empty()) {
    chosen = listing.backups;
    for (const backup::Stranger& unlisted : listing.strangers) {
      if (!unlisted.damaged) continue;
      env.progress.Note(unlisted.name + ": " + unlisted.reason);
      report.ok = false;
    }
  }
  for (backup::Manifest& each : chosen) {
    std::string finding = FindDamageInAnyForm(config, each, env);
    if (!finding.empty()) {
      report.ok = false;
    } else if (!each.quarantined.empty()) {
      finding = "quarantined: " + each.quarantined;
      if (!names.empty()) report.ok = false;
    }
    report.backups.push_back({.manifest = std::move(each), .finding = std::move(finding)});
  }
  return report;
}

Result<LeftOut> VerifyFiles(const VerifyOptions& options, const Env& env,
                            const std::function<void(const VerifiedFile&)>& on_file) {
  const bool is_directory = env.files.List(options.path).ok();
  DirectoryContent content{.snapshots = {options.path}, .left_out = {}};
  if (is_directory) {
    WARDEN_ASSIGN_OR_RETURN(content,
                            FindSnapshots(env.files, options.path, !options.identity_file.empty()));
  }
  for (const Files::Path& path : content.snapshots) {
    const Result<RecoveryPoint> point = OpenPlainFile(path.string(), options.identity_file, env);
    if (!point.ok()) {
      on_file({.path = path, .failure = point.error()});
    } else if (is_directory && point->file.is_packed() && !HoldsSnapshot(env.files, point->file)) {
      content.left_out["packed files that are not snapshots"].push_back(path.filename().string());
    } else {
      on_file(VerifyWithManifest(point->file, options.with_digests, env));
    }
  }
  return content.left_out;
}

Result<SnapshotStatus> ReadStatus(const RecoveryPoint& point, const Env& env) {
  const Location& found = point.location;
  const std::string path = found.path.string();
  WARDEN_ASSIGN_OR_RETURN(snapshot::Verification verification,
                          VerifyUnpacked(point.file, true, env));
  if (!verification.ok()) {
    Status damage(Code::kDataLoss, path + ": " + verification.FirstFinding());
    if (found.scratch || found.assembled) return damage;  // the file is temporary
    return damage.WithRemedy({"", {"snapshot verify", {path}}, " lists all findings"});
  }
  mvcc::Inspection& inspection = *verification.inspection;
  WARDEN_ASSIGN_OR_RETURN(const SnapshotFile file, SnapshotFile::Open(env.files, point.file));
  WARDEN_ASSIGN_OR_RETURN(StockStatus stock, ReadStockStatus(file, inspection).WithContext(path));
  if (found.is_backup && !found.assembled && verification.sha256 != found.manifest->sha256) {
    return Status(Code::kDataLoss, path + ": the SHA-256 of the file differs from the manifest");
  }
  const auto origin = found.is_backup ? found.manifest->origin()
                                      : backup::FindOrigin(env.files, path, verification.sha256);
  const snapshot::MembersEvidence members =
      snapshot::SettleMembers(origin.ok() ? *origin : snapshot::Origin(), inspection.contents);
  const auto timeline = FindTimeline(path, {}, env).IgnoreError("no times are shown then");
  RecoveryWindow window{
      .oldest = std::max<std::int64_t>(inspection.contents.compaction().revision, 1),
      .newest = inspection.revision(),
      .timeline = timeline.value_or(backup::Timeline())};
  return SnapshotStatus{.stock = std::move(stock),
                        .inspection = std::move(inspection),
                        .members_doubt = members.doubt,
                        .window = std::move(window)};
}

}  // namespace warden::recovery_point
