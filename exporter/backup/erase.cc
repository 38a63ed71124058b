#include "exporter/backup/erase.h"

#include "exporter/backup/changes.h"
#include "exporter/backup/local_forms.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/base/record_store.h"

namespace warden::backup {
namespace {

std::vector<std::string> ListSnapshotNames(const std::string& id) {
  std::vector<std::string> names;
  for (const LocalForm form : {LocalForm::kPlain, LocalForm::kCompressed, LocalForm::kOffloaded}) {
    names.push_back(LocalFileName(id, form));
    names.push_back(LocalFileName(id, form).append(kPartialSuffix));
  }
  return names;
}

// Follows the order in changes.h, so the daemon's next start completes an interrupted deletion.
Status RemoveFilesOfBackup(Files& files, const Files::Path& directory, const std::string& id) {
  const Files::Path tombstone = directory / DeletedManifestName(id);
  const Status renamed = files.Rename(directory / ManifestName(id), tombstone);
  if (renamed.code() != Code::kNotFound) WARDEN_RETURN_IF_ERROR(renamed);
  WARDEN_RETURN_IF_ERROR(files.SyncDirectory(directory));
  for (const std::string& name : ListSnapshotNames(id)) {
    WARDEN_RETURN_IF_ERROR(RemoveIfThere(files, directory / name));
  }
  WARDEN_RETURN_IF_ERROR(files.SyncDirectory(directory));
  return RemoveIfThere(files, tombstone);
}

}  // namespace

Result<std::vector<std::string>> ListFilesOfBackup(Files& files, const Files::Path& directory,
                                                   const std::string& id) {
  std::vector<std::string> names = ListSnapshotNames(id);
  names.insert(names.end(), {ManifestName(id), DeletedManifestName(id)});
  std::vector<std::string> present;
  for (const std::string& name : names) {
    WARDEN_ASSIGN_OR_RETURN(const bool exists, Exists(files, directory / name));
    if (exists) present.push_back(name);
  }
  return present;
}

Status EraseBackup(Files& files, const Files::Path& directory, const std::string& id,
                   bool ignores_pins, WallTime now) {
  WARDEN_ASSIGN_OR_RETURN(const auto lock, LockChanges(files, directory));
  if (!ignores_pins) {
    WARDEN_ASSIGN_OR_RETURN(const auto manifest, IfPresent(ReadManifest(files, directory, id)));
    if (manifest && manifest->pinned(now)) {
      return {Code::kAborted, "the backup was just pinned", "run the command again"};
    }
  }
  Status removed = RemoveFilesOfBackup(files, directory, id);
  SummaryCache::Of(files, directory)->Expire();
  return removed;
}

}  // namespace warden::backup
