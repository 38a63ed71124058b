// The drill step that replays the continuous archive on top of the backup.
#include <algorithm>
#include <memory>
#include <random>
#include <string>
#include <utility>

#include "exporter/archive/coverage.h"
#include "exporter/archive/write_moment.h"
#include "exporter/drill/steps.h"
#include "exporter/offsite/rebuild.h"
#include "exporter/recovery_point/lookup.h"

namespace warden::drill {
namespace {

constexpr int kAttemptsMax = 3;

// Whether one of the listing's complete segments is gone by now.
bool HasLostSegment(const archive::ArchiveStore& store, const archive::ArchiveListing& listing) {
  return std::ranges::any_of(listing.segments, [&](const archive::SegmentFile& file) {
    return !file.is_open &&
           store.files().Open(store.directory() / file.name).status().code() == Code::kNotFound;
  });
}

// Fails if the replay stopped at missing or damaged revisions, before the end of the archive.
Status CheckReachedEnd(const archive::ArchiveReader& reader, const archive::FoundMoment& moment) {
  if (moment.obstacle.code() == Code::kDataLoss) return moment.obstacle;
  const auto hole =
      archive::FindHoleAfter(reader, reader.EraOf(moment.base.manifest), moment.revision);
  return hole ? Status(Code::kDataLoss, hole->Describe()) : Status();
}

}  // namespace

// Retention may delete segments that the drill has listed but not yet read. The step then starts
// over, and gives the verdict of a drill that began a moment later. Other failures are final,
// because another random revision could hide them.
Result<DrillSteps::Found> DrillSteps::GoForward() {
  const bool is_scheduled = request_.trigger == backup::TriggerKind::kSchedule;
  if (!request_.backup.archive ||
      (!is_scheduled && request_.backup_id != recovery_point::kLatest)) {
    return Found();
  }
  const archive::ArchiveStore local_archive(context_.env.files, request_.backup.directory);
  const Files::Path backup_path = path_;
  const std::size_t notes = receipt_.notes.size();
  for (int attempt = 1;; ++attempt) {
    const Result<archive::ArchiveListing> listing = local_archive.List();
    Result<Found> found = ReplayArchive(local_archive);
    const bool was_overtaken = found.status().code() == Code::kNotFound &&
                               chosen_.destination.empty() && listing.ok() &&
                               HasLostSegment(local_archive, *listing);
    if (!was_overtaken || attempt == kAttemptsMax) return found;
    if (path_ != backup_path) WARDEN_RETURN_IF_ERROR(context_.env.files.Remove(path_));
    path_ = backup_path;
    receipt_.notes.resize(notes);
  }
}

// A drill of "latest" and a scheduled drill of a copy restore the newest state. Other scheduled
// drills restore a random revision.
Result<DrillSteps::Found> DrillSteps::ReplayArchive(const archive::ArchiveStore& local_archive) {
  const bool is_scheduled = request_.trigger == backup::TriggerKind::kSchedule;
  WARDEN_ASSIGN_OR_RETURN(const DigestKeys keys,
                          DigestKeys::Read(request_.backup.manifest_key_file));
  std::unique_ptr<archive::RemoteArchive> remote_archive;
  if (const auto* destination =
          recovery_point::FindDestination(request_.backup, chosen_.destination)) {
    // A replacement host has no local records, so check that listing the destination finds the
    // copy.
    WARDEN_RETURN_IF_ERROR(offsite::AskForCopy(*destination, backup_.id, deadline_).status());
    WARDEN_ASSIGN_OR_RETURN(
        remote_archive, archive::RemoteArchive::Open(context_.env.files,
                                                     {.destination = *destination,
                                                      .keys = keys,
                                                      .fetch = {request_.drill.age_identity_file,
                                                                offsite::Unproven::kAccept},
                                                      .scratch = scratch_->path(),
                                                      .deadline = deadline_,
                                                      .space = space_->request()}));
  }
  WARDEN_ASSIGN_OR_RETURN(const archive::ArchiveReader whole,
                          archive::ArchiveReader::Open(remote_archive ? nullptr : &local_archive,
                                                       remote_archive.get(), keys));
  const auto line = archive::FindLine(whole.listing(), whole.branches(), backup::Brief::Of(backup_),
                                      backup_.writer);
  if (!line) return Found();
  const archive::ArchiveReader reader = whole.OfLine(*line);
  if (!reader.refusal().ok()) {
    receipt_.notes.push_back("part of the archive was not tested: " + reader.refusal().message());
  }
  const archive::Era era = reader.EraOf(backup_);
  std::int64_t revision = archive::kEndOfArchive;
  const std::int64_t newest = archive::History(reader, era).Reach(*receipt_.revision);
  if (is_scheduled && !remote_archive && newest > *receipt_.revision) {
    std::random_device random;
    revision = std::uniform_int_distribution<std::int64_t>(*receipt_.revision + 1, newest)(random);
  } else if (reader.eras().IsAbandoned(era) ||
             archive::IsBehindArchive(reader, backup_, context_.env.clock.Now())) {
    return Found();
  }
  WARDEN_ASSIGN_OR_RETURN(archive::OpenSnapshot snapshot,
                          archive::OpenSnapshotFile(context_.env.files, path_));
  WARDEN_ASSIGN_OR_RETURN(
      const archive::FoundMoment moment,
      archive::Replay(reader,
                      {.manifest = backup_,
                       .snapshot = std::make_shared<archive::OpenSnapshot>(std::move(snapshot))},
                      revision, deadline_.stop));
  if (revision == archive::kEndOfArchive) WARDEN_RETURN_IF_ERROR(CheckReachedEnd(reader, moment));
  return moment.is_replayed() ? UseMoment(reader, moment) : Found();
}

Result<DrillSteps::Found> DrillSteps::UseMoment(const archive::ArchiveReader& reader,
                                                const archive::FoundMoment& moment) {
  const std::uint64_t bytes = database_bytes_ + moment.bytes;
  if (!ReserveSpace(bytes + EtcdDiskBytes(bytes)).ok()) {
    WARDEN_RETURN_IF_ERROR(ReserveSpace(EtcdDiskBytes(database_bytes_)));
    receipt_.notes.emplace_back(
        "there is too little disk space to restore from the archive, so the drill restored only "
        "the backup");
    return Found();
  }
  path_ = scratch_->path() / "moment.db";
  WARDEN_ASSIGN_OR_RETURN(const std::unique_ptr<WritableFile> file,
                          context_.env.files.Create(path_));
  WARDEN_RETURN_IF_ERROR(archive::WriteMoment(
      reader, moment,
      {context_.env.files, *file, path_, archive::ChoosePast(reader, moment, {}), deadline_.stop}));
  WARDEN_RETURN_IF_ERROR(VerifyAndOpen().status());
  const std::string revision = "revision " + std::to_string(moment.revision);
  receipt_.notes.push_back("the drill restored " + revision + " with the continuous archive");
  if (reader.provenance().is_unsigned) {
    receipt_.notes.emplace_back("a segment is unsigned, so it cannot be authenticated");
  }
  return Found(revision + ", " + std::to_string(moment.revision - moment.position.revision) +
               " after the backup");
}

}  // namespace warden::drill
