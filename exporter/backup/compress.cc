#include "exporter/backup/compress.h"

#include <utility>

#include "exporter/backup/local_forms.h"
#include "exporter/backup/summary_cache.h"
#include "exporter/base/record_store.h"
#include "exporter/base/temporary_file.h"
#include "exporter/disk/reservation.h"
#include "exporter/snapshot/seekable.h"

namespace warden::backup {
namespace {

Status WriteCompressed(const Env& env, const Files::Path& from, const Files::Path& to,
                       const disk::Budget& budget) {
  WARDEN_ASSIGN_OR_RETURN(const auto input, env.files.Open(from));
  WARDEN_ASSIGN_OR_RETURN(
      const auto space, disk::Reservation::Make(
                            env.files, to, {.purpose = disk::Purpose::kUpkeep, .budget = budget}));
  WARDEN_ASSIGN_OR_RETURN(const auto output, env.files.Create(to));
  const auto write = [&](std::span<const std::byte> bytes) -> Status {
    WARDEN_RETURN_IF_ERROR(space->Consume(bytes.size()));
    WARDEN_RETURN_IF_ERROR(output->Append(bytes));
    output->StartWriteBack();
    return {};
  };
  WARDEN_RETURN_IF_ERROR(snapshot::WriteSeekable(*input, write, env.stop));
  WARDEN_RETURN_IF_ERROR(output->Sync());
  return output->Close();
}

Status VerifyCompressed(const Env& env, const Files::Path& path, const Manifest& manifest) {
  WARDEN_ASSIGN_OR_RETURN(auto file, env.files.Open(path));
  WARDEN_ASSIGN_OR_RETURN(const auto content,
                          snapshot::OpenSeekable(std::move(file), path.string()));
  return CheckSha256(*content, manifest, env.stop);
}

Status ReplaceWithCompressed(const Env& env, const Files::Path& directory, const std::string& id,
                             const disk::Budget& budget) {
  Files& files = env.files;
  WARDEN_ASSIGN_OR_RETURN(const Manifest manifest, ReadBackup(files, directory, id));
  if (manifest.local.form != LocalForm::kPlain) return {};

  const Files::Path target = directory / LocalFileName(id, LocalForm::kCompressed);
  const TemporaryFile partial(files, Files::Path(target).concat(kPartialSuffix));
  WARDEN_RETURN_IF_ERROR(RemoveIfThere(files, partial.path()));
  // After a crash or `zstd -d`, both files exist, and there may be no room for a third.
  const bool is_written = VerifyCompressed(env, target, manifest).ok();
  if (!is_written) {
    WARDEN_RETURN_IF_ERROR(WriteCompressed(env, directory / manifest.file, partial.path(), budget));
    WARDEN_RETURN_IF_ERROR(VerifyCompressed(env, partial.path(), manifest));
  }

  WARDEN_ASSIGN_OR_RETURN(const auto lock, LockChanges(files, directory));
  WARDEN_ASSIGN_OR_RETURN(const Manifest current, ReadBackup(files, directory, id));
  if (current.local.form != LocalForm::kPlain) return {};
  if (current.sha256 != manifest.sha256) return {Code::kAborted, "the backup was replaced"};
  // A concurrent `backup fetch` removes an existing compressed file.
  WARDEN_RETURN_IF_ERROR(is_written ? files.Stat(target).status()
                                    : files.Rename(partial.path(), target));
  WARDEN_RETURN_IF_ERROR(files.SyncDirectory(directory));
  return RemoveOtherForms(files, directory, id, LocalForm::kCompressed);
}

}  // namespace

Status CompressBackup(const Env& env, const Files::Path& directory, const std::string& id,
                      const disk::Budget& budget) {
  const Status replaced = ReplaceWithCompressed(env, directory, id, budget);
  SummaryCache::Of(env.files, directory)->Expire();
  return replaced.WithContext("compress backup " + id);
}

}  // namespace warden::backup
