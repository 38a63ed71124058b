#include "exporter/archive/destination.h"

#include <algorithm>
#include <set>

#include "exporter/archive/deleted.h"
#include "exporter/archive/progress_record.h"
#include "exporter/base/record_store.h"
#include "exporter/offsite/store.h"

namespace warden::archive {
namespace {

Files::Path StatePath(const Files::Path& backup_dir, const std::string& destination) {
  return backup_dir / backup::kCopiesName / destination / "archive.json";
}

bool IsChainGone(const ArchiveStore& store, const DeletedSegments& deleted,
                 const std::string& chain, std::int64_t until) {
  return deleted.HasExpired(chain, until) && store.Load(chain).status().code() == Code::kNotFound;
}

}  // namespace

bool CheckOptions::Suspects(const SegmentFile& file) const {
  return !suspects || std::ranges::any_of(*suspects, [&](const Hole& hole) {
    return hole.chain == file.chain && file.first <= hole.last && hole.first <= file.last;
  });
}

CopiedArchive ArchiveDestination::LoadState() const {
  const auto state =
      LoadRecord<CopiedArchive>(store_.files(), StatePath(backup_dir_, destination_.name))
          .IgnoreError("the segments then count as not copied");
  if (state && (state->remote.empty() || state->remote == destination_.remote)) return *state;
  return {.until = {}, .remote = destination_.remote};
}

Status ArchiveDestination::SaveState(const CopiedArchive& state) const {
  const Files::Path path = StatePath(backup_dir_, destination_.name);
  WARDEN_RETURN_IF_ERROR(store_.files().MakeDirectories(path.parent_path()));
  return SaveProgress(store_.files(), path, WriteRecord(state));
}

Result<std::unique_ptr<RemoteArchive>> ArchiveDestination::OpenRemote(
    const Files::Path& identity_file, const Deadline& deadline) const {
  WARDEN_RETURN_IF_ERROR(offsite_.Open(backup::kArchiveName).status());
  WARDEN_ASSIGN_OR_RETURN(const UploadDigests digests,
                          UploadDigests::Read(store_.files(), backup_dir_, destination_.name));
  return RemoteArchive::Open(store_.files(),
                             {.destination = destination_,
                              .keys = keys_,
                              .fetch = {.identity_file = identity_file},
                              .scratch = store_.spool(),
                              .records = digests,
                              .deadline = deadline,
                              .space = store_.RequestSpace(disk::Purpose::kUpkeep, 0)});
}

Status ArchiveDestination::RecoverState(CopiedArchive& state, const Deadline& deadline) const {
  WARDEN_ASSIGN_OR_RETURN(const ArchiveListing local, store_.List());
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<RemoteArchive> remote, OpenRemote({}, deadline));
  for (const Chain& chain : local.chains) {
    if (chain.is_fetched()) continue;
    const std::span<const SegmentFile> copies = remote->listing().SegmentsOf(chain);
    auto copy = copies.begin();
    std::int64_t reached = 0;
    for (const SegmentFile& file : local.SegmentsOf(chain)) {
      reached = std::max(reached, file.first - 1);
      for (; copy != copies.end() && copy->first <= reached + 1; ++copy)
        reached = std::max(reached, copy->last);
      if (file.is_open || reached < file.last) break;
      state.until[chain.id] = std::max(state.until[chain.id], file.last);
    }
  }
  return {};
}

Status ArchiveDestination::Upload(const Chain& chain, const Deadline& deadline) const {
  UploadBatch batch = NewBatch();
  WARDEN_RETURN_IF_ERROR(batch.Add(chain));
  return batch.Send(deadline);
}

Result<std::vector<Hole>> ArchiveDestination::ListHoles(const Chain& chain,
                                                        const CopiedArchive& state,
                                                        const CheckOptions& options,
                                                        const Deadline& deadline) const {
  WARDEN_ASSIGN_OR_RETURN(const UploadDigests digests,
                          UploadDigests::Read(store_.files(), backup_dir_, destination_.name));
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<RemoteArchive> remote,
                          RemoteArchive::Open(store_.files(), {.destination = destination_,
                                                               .scratch = store_.spool(),
                                                               .records = digests,
                                                               .deadline = deadline,
                                                               .lists_on_demand = true,
                                                               .space = store_.RequestSpace(
                                                                   disk::Purpose::kUpkeep, 0)}));
  const std::span<const SegmentFile> files = remote->listing().SegmentsOf(chain);
  std::vector<std::string> due;
  for (const SegmentFile& file : files) {
    const bool is_due = options.Suspects(file) || options.scrub.Includes(file.name);
    if (is_due && digests.Has(file.name)) due.push_back(file.name);
  }
  // The credentials may allow listing but not reading.
  if (!remote->Prefetch(due).ok()) due.clear();
  const auto condition = [&](const SegmentFile& file) {
    const bool is_damaged = std::ranges::count(due, file.name) > 0 &&
                            remote->CompareWithUploadDigest(file).code() == Code::kDataLoss;
    return is_damaged ? SegmentCondition::kDamaged : SegmentCondition::kGood;
  };
  const std::int64_t after = std::max(chain.RecordedAfter(), ReadDeleted(store_).until[chain.id]);
  return FindHoles(chain.id, files, after, state.until.at(chain.id), condition);
}

Result<offsite::Names> ArchiveDestination::ListExpired(const CopiedArchive& state,
                                                       const RemoteArchive& remote) const {
  const DeletedSegments deleted = ReadDeleted(store_);
  // If uploads have failed for a long time, expired segments may be the newest data at the
  // destination, so those are kept.
  const offsite::DestinationStore copies(store_.files(), backup_dir_, destination_.name);
  WARDEN_ASSIGN_OR_RETURN(const auto bases, copies.summary().Read(backup::Freshness::kRecent));
  WARDEN_ASSIGN_OR_RETURN(const offsite::Claims claims, copies.ReadClaims());
  const auto base = std::ranges::find_if(
      bases->backups, [&](const backup::Brief& copy) { return claims.Has(copy.id); });
  const auto is_newest = [&](const SegmentFile& segment) {
    return segment.chain == state.until.rbegin()->first &&
           (base == bases->backups.end() || segment.last > base->revision);
  };
  offsite::Names expired;
  std::set<std::string> with_segments;
  for (const SegmentFile& segment : remote.listing().segments) {
    // Never delete the files of other instances.
    if (!state.until.contains(segment.chain)) continue;
    if (deleted.HasExpired(segment.chain, segment.last) && !is_newest(segment)) {
      expired.push_back(segment.name);
    } else {
      with_segments.insert(segment.chain);
    }
  }
  for (const auto& [chain, until] : state.until) {
    const bool is_empty =
        !with_segments.contains(chain) && IsChainGone(store_, deleted, chain, until);
    std::size_t interim = 0;
    for (const std::string& name : remote.ListRecords(chain)) {
      if (is_empty || (ParseChainRecordName(name)->is_interim && ++interim > kRecordsKept))
        expired.push_back(name);
    }
  }
  return expired;
}

Status ArchiveDestination::ForgetUploads(
    const std::function<bool(const std::string&)>& is_gone) const {
  WARDEN_ASSIGN_OR_RETURN(const UploadDigests digests,
                          UploadDigests::Read(store_.files(), backup_dir_, destination_.name));
  return digests.Remove(store_.files(), is_gone);
}

Status ArchiveDestination::ForgetExpired(const DeletedSegments& deleted,
                                         CopiedArchive& state) const {
  WARDEN_RETURN_IF_ERROR(ForgetUploads([&](const std::string& name) {
    const Result<SegmentFile> segment = ParseCopyName(name);
    return segment.ok() && deleted.HasExpired(segment->chain, segment->last);
  }));
  std::erase_if(state.until, [&](const auto& chain) {
    return IsChainGone(store_, deleted, chain.first, chain.second);
  });
  std::erase_if(state.finals, [&](const auto& each) { return !state.until.contains(each.first); });
  return {};
}

}  // namespace warden::archive
