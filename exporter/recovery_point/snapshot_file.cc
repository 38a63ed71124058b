#include "exporter/recovery_point/snapshot_file.h"

#include <utility>

#include "exporter/base/clock.h"
#include "exporter/snapshot/form.h"
#include "exporter/snapshot/stored_file.h"

namespace warden::recovery_point {

Result<offsite::UnpackedFile> Unpack(Files& files, const Files::Path& path,
                                     const Files::Path& identity_file, ProgressSink& progress,
                                     const std::stop_token& stop) {
  Result<offsite::UnpackedFile> file = offsite::UnpackedFile::Open(
      files, snapshot::FindStoredFile(files, path),
      {.identity_file = identity_file,
       .deadline = {.at = SteadyTime::max(), .stop = stop},
       .progress = progress.Measure("unpacking " + path.filename().string()),
       .may_stay_compressed = true});
  if (file.status().code() != Code::kNotFound) return file;
  Status stored = snapshot::OpenStoredFile(files, path).status();
  if (stored.Is(snapshot::kOffloadedBackup)) return stored;
  return file;
}

SnapshotFile::SnapshotFile(std::string name, std::unique_ptr<ReadableFile> file,
                           mvcc::KeySpace keys, const snapshot::Extent& extent)
    : name_(std::move(name)),
      file_(std::move(file)),
      keys_(std::move(keys)),
      digest_(std::make_unique<Digest>()) {
  digest_->result = std::async(
      std::launch::async, [reader = file_.get(), extent, stop = digest_->cancellation.get_token()] {
        return snapshot::CheckTrailer(*reader, extent, stop);
      });
}

Result<SnapshotFile> SnapshotFile::Open(Files& files, const offsite::UnpackedFile& unpacked) {
  const std::string name = unpacked.name().string();
  WARDEN_ASSIGN_OR_RETURN(std::unique_ptr<ReadableFile> file,
                          snapshot::OpenStoredFile(files, unpacked.path()));
  WARDEN_ASSIGN_OR_RETURN(const FileState state, file->State());
  const Result<snapshot::Extent> found = snapshot::ExtentOf(state.size_bytes);
  const snapshot::Extent extent = found.ok() ? *found : snapshot::WholeFile(state.size_bytes);
  Result<mvcc::KeySpace> keys = mvcc::KeySpace::Open(*file, extent.database_bytes);
  if (!keys.ok() || !found.ok()) {
    const Status& wrong = keys.ok() ? found.error() : keys.error();
    WARDEN_ASSIGN_OR_RETURN(
        const snapshot::Explanation explained,
        snapshot::ExplainFile(*file, state.size_bytes, unpacked.path().string()));
    if (explained.text.empty()) return wrong.WithContext(name);
    return Status(wrong.code(), name + ": is " + unpacked.Named(explained.text),
                  unpacked.Named(explained.remedy));
  }
  return SnapshotFile(name, std::move(file), *std::move(keys), extent);
}

Result<std::optional<std::string>> SnapshotFile::ValueAt(const std::string& key,
                                                         std::int64_t revision) const {
  std::optional<std::string> value;
  WARDEN_RETURN_IF_ERROR(keys_.ForEach(
      [&](const mvcc::Entry& entry) {
        if (entry.record.revision.main > revision) return false;
        if (entry.record.key != key || entry.record.only_raises_revision()) return true;
        value.reset();
        if (!entry.record.is_tombstone) value = entry.record.value;
        return true;
      },
      {}));
  return value;
}

Status SnapshotFile::CheckDigest() {
  const Status checked = digest_->result.get().WithContext(name_);
  return checked.code() == Code::kDataLoss ? checked.AndRemedy(if_damaged_) : checked;
}

}  // namespace warden::recovery_point
