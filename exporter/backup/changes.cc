#include "exporter/backup/changes.h"

#include <thread>

#include "exporter/backup/add_pin.h"
#include "exporter/backup/local_forms.h"
#include "exporter/backup/marks.h"
#include "exporter/base/record_store.h"

namespace warden::backup {
namespace {

// The longest change deletes a few files: many times what it needs.
constexpr int kTurnTries = 1'000;
constexpr Milliseconds kTurnPause{10};

// The second step: nothing refers to these files any more.
Status RemoveRest(Files& files, const Files::Path& directory, const std::string& id) {
  WARDEN_RETURN_IF_ERROR(RemoveIfThere(files, directory / SnapshotName(id)));
  WARDEN_RETURN_IF_ERROR(
      RemoveIfThere(files, directory / LocalFileName(id, LocalForm::kOffloaded)));
  // A file that a user has compressed stays. So does one that we may not read, as it is not ours.
  const Result<bool> is_compressed = HasCompressedFile(files, directory, id);
  if (is_compressed.status().code() != Code::kPermissionDenied)
    WARDEN_RETURN_IF_ERROR(is_compressed.status());
  if (is_compressed.ok() && *is_compressed) {
    WARDEN_RETURN_IF_ERROR(
        RemoveIfThere(files, directory / LocalFileName(id, LocalForm::kCompressed)));
  }
  // A snapshot that outlived this file in a power cut would look like a backup that lost its own.
  WARDEN_RETURN_IF_ERROR(files.SyncDirectory(directory));
  return RemoveIfThere(files, directory / DeletedManifestName(id));
}

std::string Partial(std::string name) {
  return name.append(kPartialSuffix);
}

Result<std::string> DumpManifest(const Manifest& manifest) {
  std::string text = DumpJson(ToJson(manifest), 2) + "\n";
  if (text.size() <= kManifestBytesMax) return text;
  return Status(Code::kResourceExhausted, "the manifest has " + std::to_string(text.size()) +
                                              " bytes, which exceeds the size limit");
}

// The manifest is on stable storage under its partial name before the snapshot gets its own, so
// that a start can tell a commit that was cut short from a snapshot whose manifest was lost.
Status Publish(Files& files, const Files::Path& directory, const Manifest& manifest) {
  const Files::Path partial = directory / Partial(ManifestName(manifest.id));
  WARDEN_ASSIGN_OR_RETURN(const std::string text, DumpManifest(manifest));
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<WritableFile> file, files.Create(partial));
  WARDEN_RETURN_IF_ERROR(file->Append(std::as_bytes(std::span(text))));
  WARDEN_RETURN_IF_ERROR(file->Sync());
  WARDEN_RETURN_IF_ERROR(file->Close());
  WARDEN_RETURN_IF_ERROR(files.SyncDirectory(directory));
  // Of a deletion that was cut short, or the next start would go on with it.
  WARDEN_RETURN_IF_ERROR(RemoveIfThere(files, directory / DeletedManifestName(manifest.id)));
  const std::string snapshot = SnapshotName(manifest.id);
  WARDEN_RETURN_IF_ERROR(files.Rename(directory / Partial(snapshot), directory / snapshot));
  WARDEN_RETURN_IF_ERROR(files.SyncDirectory(directory));
  WARDEN_RETURN_IF_ERROR(files.Rename(partial, directory / ManifestName(manifest.id)));
  return files.SyncDirectory(directory);
}

Status Delete(Files& files, const Files::Path& directory, const std::string& id) {
  WARDEN_RETURN_IF_ERROR(
      files.Rename(directory / ManifestName(id), directory / DeletedManifestName(id)));
  WARDEN_RETURN_IF_ERROR(files.SyncDirectory(directory));
  return RemoveRest(files, directory, id);
}

}  // namespace

std::string DeletedManifestName(std::string_view id) {
  return ManifestName(id).append(kDeletedSuffix);
}

Result<std::unique_ptr<FileLock>> LockChanges(Files& files, const Files::Path& directory) {
  for (int tries = 1;; ++tries) {
    Result<std::unique_ptr<FileLock>> lock = files.Lock(directory / kChangesLockName);
    if (lock.ok() || lock.error().code() != Code::kFailedPrecondition) return lock;
    if (tries == kTurnTries) {
      return Status(Code::kUnavailable,
                    directory.string() +
                        ": timed out waiting for another process to unlock the backup directory",
                    "try again later");
    }
    std::this_thread::sleep_for(kTurnPause);
  }
}

Result<Manifest> ReadManifest(Files& files, const Files::Path& directory, const std::string& id) {
  WARDEN_ASSIGN_OR_RETURN(const std::string text,
                          files.ReadAll(directory / ManifestName(id), kManifestBytesMax));
  WARDEN_ASSIGN_OR_RETURN(Manifest manifest, ParseManifest(text));
  if (manifest.id != id) {
    return Status(Code::kInvalidArgument, "the manifest belongs to backup " + manifest.id);
  }
  return manifest;
}

Status WriteManifest(Files& files, const Files::Path& directory, const Manifest& manifest) {
  WARDEN_ASSIGN_OR_RETURN(const std::string text, DumpManifest(manifest));
  return WriteAtomically(files, directory / ManifestName(manifest.id), text);
}

Status PublishBackup(Files& files, const Files::Path& directory, const Manifest& manifest) {
  Status published = Publish(files, directory, manifest);
  if (published.ok()) return published;
  // As a deletion, so that a power cut leaves a file that says that there is no backup.
  const std::string id = manifest.id;
  constexpr std::string_view kWhy = "the next start cleans up";
  files.Rename(directory / ManifestName(id), directory / DeletedManifestName(id)).IgnoreError(kWhy);
  files.SyncDirectory(directory).IgnoreError(kWhy);
  files.Remove(directory / Partial(SnapshotName(id))).IgnoreError(kWhy);
  RemoveRest(files, directory, id).IgnoreError(kWhy);
  files.Remove(directory / Partial(ManifestName(id))).IgnoreError(kWhy);
  return published;
}

Result<Manifest> ChangeManifest(Files& files, const Files::Path& directory, const std::string& id,
                                const std::function<void(Manifest&)>& change) {
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<FileLock> turn, LockChanges(files, directory));
  WARDEN_ASSIGN_OR_RETURN(Manifest manifest, ReadManifest(files, directory, id));
  const Manifest before = manifest;
  change(manifest);
  WARDEN_RETURN_IF_ERROR(LogMarksChange(files, directory, Brief::Of(before), Brief::Of(manifest)));
  WARDEN_RETURN_IF_ERROR(WriteManifest(files, directory, manifest));
  return manifest;
}

Result<Manifest> Pin(Files& files, const Files::Path& directory, const std::string& id,
                     const Hold& hold) {
  return ChangeManifest(files, directory, id,
                        [&](Manifest& manifest) { AddPin(manifest.holds, hold); });
}

Result<Manifest> Unpin(Files& files, const Files::Path& directory, const std::string& id) {
  return ChangeManifest(files, directory, id, [](Manifest& manifest) { manifest.holds.clear(); });
}

Deletion DeleteBackups(Files& files, const Files::Path& directory,
                       const std::vector<std::string>& ids,
                       const std::function<bool(const Manifest&)>& still) {
  Deletion deletion;
  if (ids.empty()) return deletion;
  const Result<std::unique_ptr<FileLock>> turn = LockChanges(files, directory);
  if (!turn.ok()) return {.deleted = {}, .failure = turn.error()};
  for (const std::string& id : ids) {
    const Result<Manifest> manifest = ReadManifest(files, directory, id);
    if (!manifest.ok()) {
      if (manifest.error().code() == Code::kNotFound) continue;
      return {.deleted = std::move(deletion.deleted), .failure = manifest.error()};
    }
    if (!still(*manifest)) continue;
    deletion.failure = Delete(files, directory, id).WithContext("delete backup " + id);
    if (!deletion.failure.ok()) return deletion;
    deletion.deleted.push_back(id);
  }
  deletion.failure = files.SyncDirectory(directory);
  return deletion;
}

Status FinishDeletions(Files& files, const Files::Path& directory) {
  WARDEN_ASSIGN_OR_RETURN(const std::vector<std::string> ids,
                          ListIds(files, directory, DeletedManifestName(""), IsId));
  for (const std::string& id : ids) {
    // It may have been fetched again since.
    WARDEN_ASSIGN_OR_RETURN(const bool is_back, Exists(files, directory / ManifestName(id)));
    WARDEN_RETURN_IF_ERROR(is_back ? RemoveIfThere(files, directory / DeletedManifestName(id))
                                   : RemoveRest(files, directory, id));
  }
  return {};
}

}  // namespace warden::backup
