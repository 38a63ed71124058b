#include "exporter/backup/catalogue.h"

#include <algorithm>
#include <array>
#include <tuple>
#include <utility>

#include "exporter/backup/changes.h"
#include "exporter/backup/lineage.h"
#include "exporter/backup/local_forms.h"
#include "exporter/backup/revision_marks.h"
#include "exporter/base/record_store.h"
#include "exporter/base/text.h"

namespace warden::backup {
namespace {

constexpr std::string_view kManifestSuffix = ".json";
// What else stands in the directory.
constexpr std::array<std::string_view, 20> kOthers = {
    kJobsName,        kRequestsName,  kCopiesName,    kSpoolName,     kDrillsName,
    kScratchName,     kSchedulesName, kRevisionsName, kHeartbeatName, kLockName,
    kChangesLockName, kRestoresName,  kArchiveName,   kSummaryName,   kLossName,
    kIncidentsName,   kClaimsName,    kUnpinnedName,  kThinnedName,   kFilesName};

std::string WithPartialSuffix(std::string name) {
  return name.append(kPartialSuffix);
}

// The id in "<id><suffix>", empty if the name is not of that form.
std::string IdOf(std::string_view name, std::string_view suffix) {
  if (!name.ends_with(suffix)) return "";
  const std::string_view id = name.substr(0, name.size() - suffix.size());
  return IsId(id) ? std::string(id) : "";
}

// The ID in the name of a snapshot in any form, followed by `suffix`; empty for other names.
std::string IdOfAnyForm(std::string_view name, std::string_view suffix = "") {
  for (const LocalForm form : {LocalForm::kPlain, LocalForm::kCompressed, LocalForm::kOffloaded}) {
    std::string id = IdOf(name, LocalFileName("", form).append(suffix));
    if (!id.empty()) return id;
  }
  return "";
}

// A backup that a user has compressed is that user's file.
bool IsForeignZstd(Files& files, const Files::Path& directory, const std::string& id,
                   const std::string& name) {
  return name == LocalFileName(id, LocalForm::kCompressed) &&
         HasCompressedFile(files, directory, id).IgnoreError("it then counts as ours") == false;
}

bool IsBeingDeleted(std::string_view name) {
  return name.ends_with(kDeletedSuffix) &&
         !IdOf(name.substr(0, name.size() - kDeletedSuffix.size()), kManifestSuffix).empty();
}

// Whether a snapshot that is there has no manifest, nor will have one in a moment. Asked afresh,
// since a listing may miss a file that is being renamed; the last look is for one that just was.
bool IsOrphan(Files& files, const Files::Path& directory, const std::string& id,
              const std::string& file) {
  const std::string manifest = ManifestName(id);
  const std::string deleted = DeletedManifestName(id);
  for (const std::string& name : {manifest, WithPartialSuffix(manifest), manifest, deleted}) {
    if (Exists(files, directory / name).IgnoreError("it is reported").value_or(false)) return false;
  }
  return Exists(files, directory / file).IgnoreError("it is reported").value_or(true);
}

}  // namespace

const Manifest* Listing::NewestGood() const {
  const auto found = std::ranges::find_if(
      backups, [](const Manifest& backup) { return backup.quarantined.empty(); });
  return found == backups.end() ? nullptr : &*found;
}

const Manifest* Listing::OriginalOf(const Manifest& backup) const {
  const auto oldest = std::find_if(backups.rbegin(), backups.rend(), [&](const Manifest& each) {
    return each.cluster_id == backup.cluster_id && each.revision == backup.revision &&
           each.database_sha256 == backup.database_sha256;
  });
  return oldest == backups.rend() || oldest->id == backup.id ? nullptr : &*oldest;
}

Result<Manifest> ReadBackup(Files& files, const Files::Path& directory, const std::string& id) {
  WARDEN_ASSIGN_OR_RETURN(Manifest manifest, ReadManifest(files, directory, id));
  WARDEN_ASSIGN_OR_RETURN(manifest.local, FindLocalFile(files, directory, id, manifest.size_bytes));
  return manifest;
}

std::vector<Stranger> VisitManifests(Files& files, const Files::Path& directory,
                                     std::vector<DirectoryEntry> entries,
                                     const ManifestVisitor& take) {
  std::ranges::sort(entries, std::greater(), &DirectoryEntry::name);
  const auto has = [&](const std::string& name) {
    return std::ranges::binary_search(entries, name, std::greater(), &DirectoryEntry::name);
  };
  std::vector<Stranger> strangers;
  for (std::size_t i = 0; i < entries.size(); ++i) {
    const std::string& name = entries[i].name;
    if (const std::string id = IdOf(name, kManifestSuffix); !id.empty()) {
      // The snapshot is mostly the next entry.
      const std::string snapshot = SnapshotName(id);
      const bool is_next = i + 1 < entries.size() && entries[i + 1].name == snapshot;
      const Status damage = take(id, entries[i], is_next || has(snapshot));
      i += is_next ? 1 : 0;
      // It may have been removed in the meantime, manifest first.
      if (damage.ok() || files.Stat(directory / name).status().code() == Code::kNotFound) continue;
      strangers.push_back({name, "damaged: " + damage.message(), true});
      continue;
    }
    if (std::ranges::find(kOthers, name) != kOthers.end()) continue;
    if (name.ends_with(kPartialSuffix) || IsBeingDeleted(name)) continue;
    const std::string id = IdOfAnyForm(name);
    if (id.empty()) {
      strangers.push_back({name, "not a backup file", false});
    } else if (!has(ManifestName(id)) && !has(DeletedManifestName(id)) &&
               IsOrphan(files, directory, id, name)) {
      const bool is_ours = !IsForeignZstd(files, directory, id, name);
      strangers.push_back({name, "a snapshot without a manifest", is_ours});
    }
  }
  std::ranges::reverse(strangers);
  return strangers;
}

Result<Listing> ListBackups(Files& files, const Files::Path& directory) {
  Result<std::vector<DirectoryEntry>> entries = files.ListNames(directory);
  if (entries.status().code() == Code::kNotFound) {
    // Not an empty list, because a disk that is not mounted looks the same.
    return entries.error().WithRemedy(
        {"if this host has no backups yet, run ",
         {.command = "backup take", .needs_root = true},
         "; otherwise, check that the disk with the backup directory is mounted"});
  }
  if (!entries.ok()) return entries.error();
  Listing listing;
  const auto take = [&](const std::string& id, const DirectoryEntry& /*manifest*/, bool /*has*/) {
    WARDEN_ASSIGN_OR_RETURN(Manifest backup, ReadBackup(files, directory, id));
    listing.stored_bytes += backup.local.BytesOnDisk(backup.size_bytes);
    listing.backups.push_back(std::move(backup));
    return Status();
  };
  listing.strangers = VisitManifests(files, directory, *std::move(entries), take);
  std::ranges::sort(listing.backups, [](const Manifest& a, const Manifest& b) {
    return std::tie(a.created, a.id) > std::tie(b.created, b.id);
  });
  return listing;
}

Result<Catalogue> Catalogue::Open(Files& files, Files::Path directory, Logger& log) {
  WARDEN_RETURN_IF_ERROR(files.MakeDirectories(directory));
  Result<std::unique_ptr<FileLock>> lock = files.Lock(directory / kLockName);
  if (lock.status().code() == Code::kFailedPrecondition) {
    return lock.error().WithRemedy(
        "stop the other etcd-warden that uses this directory, or give each its own directory");
  }
  if (!lock.ok()) return lock.error();
  Catalogue catalogue(files, std::move(directory), *std::move(lock));
  {
    WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<FileLock> turn,
                            LockChanges(files, catalogue.directory_));
    // Files that cannot be removed are no reason to take no backups.
    if (const Status finished = FinishDeletions(files, catalogue.directory_); !finished.ok()) {
      log.Log(LogLevel::kError, "cannot finish deleting a backup", {{"error", finished}});
    }
    WARDEN_RETURN_IF_ERROR(catalogue.ClearUp(log));
  }
  WARDEN_RETURN_IF_ERROR(catalogue.ProveWritable());
  return catalogue;
}

Status Catalogue::ProveWritable() {
  const Files::Path probe = directory_ / WithPartialSuffix(".probe");
  WARDEN_RETURN_IF_ERROR(RemoveIfThere(*files_, probe));
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<WritableFile> file, files_->Create(probe));
  return files_->Remove(probe);
}

Files::Path Catalogue::PartialPath(std::string_view id) const {
  return directory_ / WithPartialSuffix(SnapshotName(id));
}

Status Catalogue::ClearUp(Logger& log) {
  WARDEN_ASSIGN_OR_RETURN(const std::vector<DirectoryEntry> entries, files_->ListNames(directory_));
  const std::string manifest_partial = WithPartialSuffix(std::string(kManifestSuffix));
  for (const DirectoryEntry& entry : entries) {
    const std::string id = IdOf(entry.name, manifest_partial);
    if (!id.empty()) {
      WARDEN_ASSIGN_OR_RETURN(const bool completed, CompleteCommit(id, log));
      if (completed) continue;
    }
    if (id.empty() && IdOfAnyForm(entry.name, kPartialSuffix).empty()) continue;
    WARDEN_RETURN_IF_ERROR(files_->Remove(directory_ / entry.name));
    log.Log(LogLevel::kWarn, "removed a file left by an interrupted backup",
            {{"file", (directory_ / entry.name).string()}});
  }
  return files_->SyncDirectory(directory_);
}

Result<bool> Catalogue::CompleteCommit(const std::string& id, Logger& log) {
  const Files::Path partial = directory_ / WithPartialSuffix(ManifestName(id));
  const Result<std::string> text = files_->ReadAll(partial, kManifestBytesMax);
  const Result<DirectoryEntry> snapshot = files_->Stat(directory_ / SnapshotName(id));
  const Status failure = text.ok() ? IfPresent(snapshot).status() : text.error();
  // Larger than any manifest.
  if (failure.code() == Code::kResourceExhausted) return false;
  if (!failure.ok()) {
    log.Log(
        LogLevel::kWarn,
        "cannot check whether an interrupted backup is complete; the next start checks it again",
        {{"backup", id}, {"error", failure}});
    return true;
  }
  const Result<Manifest> manifest = ParseManifest(*text);
  if (!manifest.ok() || manifest->id != id || !snapshot.ok() ||
      snapshot->size_bytes != manifest->size_bytes) {
    return false;
  }
  WARDEN_RETURN_IF_ERROR(files_->Rename(partial, directory_ / ManifestName(id)));
  log.Log(LogLevel::kWarn, "completed a backup that was interrupted in its last step",
          {{"backup", id}});
  return true;
}

}  // namespace warden::backup
