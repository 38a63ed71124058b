#include "exporter/host_files/store.h"

#include <algorithm>
#include <memory>
#include <random>
#include <set>

#include "exporter/backup/catalogue.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/base/record_store.h"
#include "exporter/disk/reservation.h"
#include "exporter/offsite/store.h"

namespace warden::host_files {
namespace {

using offsite::FileVersion;
using offsite::FileVersions;

// After this many versions in a day, one is stored per hour.
constexpr std::size_t kVersionBurst = 24;

bool IsRateLimited(const std::vector<FileVersion>& own, WallTime now) {
  return own.size() >= kVersionBurst &&
         now - own[own.size() - kVersionBurst].stored < std::chrono::days(1) &&
         std::chrono::abs(now - own.back().stored) < std::chrono::hours(1);
}

// `files seal` forgets the earlier manifests at a reboot, so the comparison happens here. A pod
// that stays away while the control plane's own pods are in place was removed on purpose.
FileVersion AddMissingManifests(const SealReport& report, const FileVersion& previous) {
  FileVersion sealed = report.version;
  if (sealed.missing_manifests.empty() && !report.AreManifestsUnsettled()) return sealed;
  std::set<std::string> known(previous.missing_manifests.begin(), previous.missing_manifests.end());
  if (previous.manifests) known.insert(previous.manifests->begin(), previous.manifests->end());
  std::erase_if(known, [&](const std::string& path) { return sealed.HasManifest(path); });
  known.insert(sealed.missing_manifests.begin(), sealed.missing_manifests.end());
  sealed.missing_manifests.assign(known.begin(), known.end());
  return sealed;
}

bool Covers(const FileVersion& stored, const FileVersion& sealed) {
  if (stored.recipients != sealed.recipients) return false;
  if (!std::ranges::includes(stored.stamps, sealed.stamps)) return false;
  if (stored.manifests == sealed.manifests && stored.IsComplete() == sealed.IsComplete())
    return true;
  // The stored record is outdated. A version with fewer files replaces it only if that version is
  // complete and includes the API server.
  return stored.stamps != sealed.stamps && !(sealed.has_api_server && sealed.IsComplete());
}

Result<backup::SummaryPtr> ReadLocalBackups(const config::ClusterConfig& cluster, Files& files) {
  return backup::SummaryCache::Of(files, cluster.backup->directory)
      ->Read(backup::Freshness::kNames);
}

Status RemoveOrphans(Files& files, const Files::Path& folder) {
  WARDEN_RETURN_IF_ERROR(RemoveHalfWritten(files, folder, ".json"));
  WARDEN_RETURN_IF_ERROR(RemoveHalfWritten(files, folder, ".tar.age"));
  WARDEN_ASSIGN_OR_RETURN(const auto stems, ListIds(files, folder, ".tar.age"));
  for (const std::string& stem : stems) {
    WARDEN_ASSIGN_OR_RETURN(const bool has_record, Exists(files, folder / (stem + ".json")));
    if (has_record || offsite::HostOfFileRecord(stem + ".json").empty()) continue;
    WARDEN_RETURN_IF_ERROR(files.Remove(folder / (stem + ".tar.age")));
  }
  return {};
}

}  // namespace

Files::Path FolderOf(const config::ClusterConfig& cluster) {
  return cluster.backup->directory / backup::kFilesName;
}

Result<std::vector<backup::Brief>> ListKnownBackups(const config::ClusterConfig& cluster,
                                                    Files& files) {
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr local, ReadLocalBackups(cluster, files));
  std::vector<backup::Brief> backups = local->backups;
  for (const config::DestinationConfig& destination : cluster.backup->destinations) {
    const offsite::DestinationStore store(files, cluster.backup->directory, destination.name);
    WARDEN_ASSIGN_OR_RETURN(const auto copies, store.summary().Read(backup::Freshness::kNames));
    backups.insert(backups.end(), copies->backups.begin(), copies->backups.end());
  }
  return backups;
}

Result<std::unique_ptr<FileLock>> TryLockFolder(const config::ClusterConfig& cluster,
                                                Files& files) {
  const Files::Path folder = FolderOf(cluster);
  WARDEN_RETURN_IF_ERROR(files.MakeDirectories(folder));
  auto lock = files.Lock(folder / backup::kLockName);
  if (lock.status().code() == Code::kFailedPrecondition) return std::unique_ptr<FileLock>();
  return lock;
}

Result<Comparison> CompareWithStored(const config::ClusterConfig& cluster, const SealReport& report,
                                     Files& files) {
  const Files::Path folder = FolderOf(cluster);
  Comparison result{.sealed = report.version};
  WARDEN_ASSIGN_OR_RETURN(const auto keys, DigestKeys::Read(cluster.backup->manifest_key_file));
  WARDEN_ASSIGN_OR_RETURN(result.stored, FileVersions::Read(files, folder, keys));
  const std::optional<FileVersion> newest = result.stored.At(report.version.host, WallTime::max());
  if (!newest) return result;
  result.sealed = AddMissingManifests(report, *newest);
  if (!Covers(*newest, result.sealed)) return result;
  WARDEN_ASSIGN_OR_RETURN(
      const auto archive,
      IfPresent(files.ReadAll(folder / newest->ArchiveName(), offsite::kFileVersionBytesMax)));
  if (archive && newest->CheckArchive(*archive).ok()) result.current = newest;
  return result;
}

Result<bool> StoreSealed(const config::ClusterConfig& cluster, const Env& env) {
  Files& files = env.files;
  const Files::Path folder = FolderOf(cluster);
  WARDEN_ASSIGN_OR_RETURN(const auto report,
                          IfPresent(LoadRecord<SealReport>(files, SealReportPath(cluster))));
  if (!report || !report->error.empty()) return false;
  WARDEN_ASSIGN_OR_RETURN(const auto lock, TryLockFolder(cluster, files));
  WARDEN_ASSIGN_OR_RETURN(Comparison compared, CompareWithStored(cluster, *report, files));
  if (!lock || compared.current) return false;

  FileVersion version = compared.sealed;
  WARDEN_ASSIGN_OR_RETURN(const std::string archive,
                          files.ReadAll(SealedArchivePath(cluster), offsite::kFileVersionBytesMax));
  if (!version.CheckArchive(archive).ok()) return false;  // the matching report is not written yet
  WARDEN_ASSIGN_OR_RETURN(const auto keys, DigestKeys::Read(cluster.backup->manifest_key_file));
  FileVersions& stored = compared.stored;
  const std::vector<FileVersion> own = stored.OfHost(version.host);
  version.stored = env.clock.Now();
  if (IsRateLimited(own, version.stored)) return false;

  // The IDs keep their order even if the clock goes backwards.
  if (!own.empty())
    version.stored = std::max<WallTime>(version.stored, own.back().stored + Milliseconds(1));
  version.id = backup::MakeId(version.stored, std::random_device()());
  version.since = std::min(version.since, version.stored);
  stored.versions.push_back(version);
  version = stored.OfHost(version.host).back();
  if (offsite::HostOfFileRecord(version.RecordName()).empty()) {
    return Status(Code::kFailedPrecondition, "the host name cannot be used in a file name",
                  "use only letters, digits, dots and dashes");
  }

  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr local, ReadLocalBackups(cluster, files));
  const disk::Budget budget{
      .min_free = cluster.backup->disk.min_free,
      .database_bytes = local->newest_good ? local->newest_good->size_bytes : 0};
  WARDEN_RETURN_IF_ERROR(disk::CheckSpace(
      files, folder,
      {.purpose = disk::Purpose::kUpkeep, .bytes = archive.size(), .budget = budget}));
  WARDEN_RETURN_IF_ERROR(RemoveOrphans(files, folder));
  WARDEN_RETURN_IF_ERROR(WriteAtomically(files, folder / version.ArchiveName(), archive));
  WARDEN_RETURN_IF_ERROR(
      WriteAtomically(files, folder / version.RecordName(), version.FormatSigned(keys)));
  env.log.Log(LogLevel::kInfo, "stored a new version of the control plane files",
              {{"etcd_cluster", cluster.name}, {"id", version.id}});
  return true;
}

Status MaintainVersions(const config::ClusterConfig& cluster, const Env& env) {
  Files& files = env.files;
  const config::BackupConfig& config = *cluster.backup;
  const Files::Path folder = FolderOf(cluster);
  WARDEN_ASSIGN_OR_RETURN(const auto lock, TryLockFolder(cluster, files));
  if (!lock) return {};
  WARDEN_ASSIGN_OR_RETURN(const auto keys, DigestKeys::Read(config.manifest_key_file));
  WARDEN_ASSIGN_OR_RETURN(const auto stored, FileVersions::Read(files, folder, keys));
  // A version can outlive the backups that were signed with the same key.
  WARDEN_ASSIGN_OR_RETURN(const auto fresh, FileVersions::Read(files, folder, keys.First()));
  for (const FileVersion& version : stored.versions) {
    if (std::ranges::count(fresh.versions, version.id, &FileVersion::id) > 0) continue;
    WARDEN_RETURN_IF_ERROR(
        WriteAtomically(files, folder / version.RecordName(), version.FormatSigned(keys)));
  }

  // The time of a damaged backup is unknown, and it may still be repaired.
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr local, ReadLocalBackups(cluster, files));
  if (config.retention && std::ranges::none_of(local->strangers, &backup::Stranger::damaged)) {
    WARDEN_ASSIGN_OR_RETURN(const auto backups, ListKnownBackups(cluster, files));
    const Seconds window = config.archive ? config.archive->keep_within : Seconds(0);
    for (const FileVersion& version : stored.FindExpired(backups, window, env.clock.Now()))
      WARDEN_RETURN_IF_ERROR(files.Remove(folder / version.RecordName()));
  }
  return RemoveOrphans(files, folder);
}

}  // namespace warden::host_files
