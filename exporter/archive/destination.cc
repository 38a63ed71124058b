#include "exporter/archive/destination.h"

#include <algorithm>

#include "exporter/archive/deleted.h"
#include "exporter/base/record_store.h"
#include "exporter/offsite/mounted.h"

namespace warden::archive {
namespace {

constexpr std::size_t kUploadBytesMax = std::size_t{1} << 30;

Files::Path StatePath(const Files::Path& catalogue, const std::string& destination) {
  return catalogue / backup::kCopiesName / destination / "archive.json";
}

}  // namespace

CopiedArchive ArchiveDestination::LoadState() const {
  Result<CopiedArchive> state =
      LoadRecord<CopiedArchive>(store_.files(), StatePath(catalogue_, destination_.name));
  if (state.ok() && (state->remote.empty() || state->remote == destination_.remote)) return *state;
  return {.until = {}, .remote = destination_.remote};
}

Status ArchiveDestination::SaveState(const CopiedArchive& state) const {
  const Files::Path path = StatePath(catalogue_, destination_.name);
  WARDEN_RETURN_IF_ERROR(store_.files().MakeDirectories(path.parent_path()));
  return SaveRecord(store_.files(), path, state);
}

Status ArchiveDestination::CheckIsMounted() const {
  const offsite::DestinationStore copies(store_.files(), catalogue_, destination_.name);
  return offsite::CheckIsMounted(destination_, copies, store_.files());
}

Status ArchiveDestination::Upload(const SegmentFile& segment, const Deadline& deadline) const {
  if (const Status read = ReadSigned(store_, segment, keys_).status(); !read.ok()) {
    return {Code::kAborted, read.message()};
  }
  WARDEN_RETURN_IF_ERROR(CheckIsMounted());
  Files& files = store_.files();
  const config::DestinationConfig there = ArchiveAt(destination_);
  Files::Path path = store_.directory() / segment.name;
  std::unique_ptr<TemporaryDirectory> spool;
  if (there.encrypts()) {
    WARDEN_ASSIGN_OR_RETURN(spool, TemporaryDirectory::Create(files, store_.spool()));
    const Files::Path packed = spool->path() / (segment.name + std::string(kEncryptedSuffix));
    WARDEN_RETURN_IF_ERROR(
        offsite::Pack(files, path, "", packed, offsite::PackOptionsOf(there), deadline).status());
    path = packed;
  }
  if (!destination_.put_only) {
    WARDEN_ASSIGN_OR_RETURN(const std::string bytes, files.ReadAll(path, kUploadBytesMax));
    WARDEN_RETURN_IF_ERROR(
        CopyRecords::Add(files, catalogue_, destination_.name, segment.name, bytes));
  }
  return offsite::UploadFile(path, path.filename(), there, files, deadline).status();
}

Status ArchiveDestination::Upload(const Chain& chain, const Deadline& deadline) const {
  WARDEN_RETURN_IF_ERROR(CheckIsMounted());
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<TemporaryDirectory> spool,
                          TemporaryDirectory::Create(store_.files(), store_.spool()));
  const Files::Path path = spool->path() / backup::ManifestName(chain.id);
  const std::string text = FormatChainCopy(chain, keys_);
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<WritableFile> file, store_.files().Create(path));
  WARDEN_RETURN_IF_ERROR(file->Append(std::as_bytes(std::span(text))));
  return offsite::MakeRclone(ArchiveAt(destination_)).Upload(path, path.filename(), deadline);
}

Status ArchiveDestination::RemoveOld(CopiedArchive& state, const Deadline& deadline) const {
  const DeletedSegments deleted = ReadDeleted(store_);
  if (deleted.until.empty()) return {};
  const auto is_gone = [&](const std::string& chain) {
    return state.until.contains(chain) && deleted.Has(chain, state.until.at(chain)) &&
           store_.Load(chain).status().code() == Code::kNotFound;
  };
  // Files of other etcd-wardens stay.
  const auto is_old = [&](const std::string& name) {
    const Result<SegmentFile> segment = ParseCopyName(name);
    if (!segment.ok()) return is_gone(offsite::IdOfManifest(name));
    return state.until.contains(segment->chain) && deleted.Has(segment->chain, segment->last);
  };
  if (!destination_.put_only) {
    const offsite::Rclone rclone = offsite::MakeRclone(ArchiveAt(destination_));
    WARDEN_ASSIGN_OR_RETURN(const std::vector<offsite::RemoteFile> there, rclone.List(deadline));
    std::vector<std::string> old;
    for (const offsite::RemoteFile& file : there) {
      if (is_old(file.name)) old.push_back(file.name);
    }
    if (!old.empty()) WARDEN_RETURN_IF_ERROR(rclone.RemoveAll(old, deadline));
    WARDEN_RETURN_IF_ERROR(CopyRecords::Read(store_.files(), catalogue_, destination_.name)
                               .Remove(store_.files(), is_old));
  }
  std::erase_if(state.until, [&](const auto& chain) { return is_gone(chain.first); });
  return {};
}

}  // namespace warden::archive
