#include "exporter/archive/destination.h"

#include <algorithm>

#include "exporter/archive/deleted.h"
#include "exporter/base/record_store.h"
#include "exporter/offsite/mounted.h"

namespace warden::archive {
namespace {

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

Result<std::unique_ptr<RemoteArchive>> ArchiveDestination::OpenRemote(
    const Files::Path& identity_file, const Deadline& deadline) const {
  Files& files = store_.files();
  return RemoteArchive::Open(files,
                             {.destination = destination_,
                              .keys = keys_,
                              .fetch = {.identity_file = identity_file},
                              .scratch = store_.spool(),
                              .records = CopyRecords::Read(files, catalogue_, destination_.name),
                              .deadline = deadline});
}

Status ArchiveDestination::Upload(const SegmentFile& segment, const Deadline& deadline) const {
  UploadBatch batch = NewBatch();
  Status added = batch.Add(segment, "", deadline);
  if (added.code() == Code::kNotFound) {
    // The segment was merged just now.
    WARDEN_ASSIGN_OR_RETURN(const ArchiveListing listing, store_.List());
    const auto merged = std::ranges::find_if(
        listing.segments, [&](const SegmentFile& file) { return file.Covers(segment); });
    if (merged != listing.segments.end()) added = batch.Add(*merged, "", deadline);
  }
  WARDEN_RETURN_IF_ERROR(added);
  return batch.Send(deadline);
}

Status ArchiveDestination::Upload(const Chain& chain, const Deadline& deadline) const {
  UploadBatch batch = NewBatch();
  WARDEN_RETURN_IF_ERROR(batch.Add(chain));
  return batch.Send(deadline);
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
