#include "exporter/recovery_point/archived.h"

#include <algorithm>
#include <utility>

#include "exporter/archive/assemble.h"
#include "exporter/archive/write_moment.h"
#include "exporter/metrics/instruments.h"
#include "exporter/offsite/rebuild.h"
#include "exporter/offsite/store.h"
#include "exporter/recovery_point/lookup.h"

namespace warden::recovery_point {

ArchivedStates::ArchivedStates(ArchiveAccess access, Tools tools)
    : access_(std::move(access)),
      tools_(std::move(tools)),
      catalogue_(access_.cluster.backup->directory),
      target_(offsite::CopySourceOf(access_.cluster)),
      store_(tools_.files, catalogue_) {
  if (!access_.scratch.empty()) target_.directory = access_.scratch;
}

Result<std::unique_ptr<ArchivedStates>> ArchivedStates::Open(ArchiveAccess access,
                                                             const Tools& tools) {
  auto states = std::make_unique<ArchivedStates>(std::move(access), tools);
  WARDEN_RETURN_IF_ERROR(states->OpenReader());
  return states;
}

Status ArchivedStates::OpenReader() {
  WARDEN_ASSIGN_OR_RETURN(keys_, DigestKeys::Read(target_.manifest_key_file));
  if (!access_.destination.empty()) {
    WARDEN_ASSIGN_OR_RETURN(destination_,
                            ChooseDestination(access_.cluster, access_.destination, "--from"));
    archive::RemoteOptions options{
        .destination = *destination_,
        .keys = keys_,
        .fetch = access_.fetch,
        .scratch = access_.scratch.empty() ? store_.spool() : access_.scratch,
        .deadline = tools_.After(kFetchTime)};
    if (access_.reads_catalogue) {
      options.records = archive::CopyRecords::Read(tools_.files, catalogue_, destination_->name);
    }
    WARDEN_ASSIGN_OR_RETURN(remote_, archive::RemoteArchive::Open(tools_.files, options));
  }
  WARDEN_ASSIGN_OR_RETURN(reader_,
                          archive::ArchiveReader::Open(access_.reads_catalogue ? &store_ : nullptr,
                                                       remote_.get(), keys_));
  return {};
}

Result<const std::vector<backup::Manifest>*> ArchivedStates::Backups() {
  if (backups_) return &*backups_;
  std::vector<backup::Manifest> all;
  if (access_.reads_catalogue) {
    Result<backup::Listing> here = backup::ListBackups(tools_.files, catalogue_);
    if (!here.ok() && here.error().code() != Code::kNotFound) return here.error();
    if (here.ok()) all = std::move(here->backups);
  }
  if (destination_ != nullptr) {
    WARDEN_RETURN_IF_ERROR(tools_.files.MakeDirectories(target_.directory));
    metrics::Instruments instruments;
    WARDEN_ASSIGN_OR_RETURN(
        offsite::Rebuilt rebuilt,
        offsite::RebuildStore(target_, *destination_, {.unproven = access_.fetch.unproven},
                              {tools_.files, tools_.clock, tools_.log, instruments},
                              tools_.After(kFetchTime)));
    complaints_ = std::move(rebuilt.complaints);
    const offsite::DestinationStore store(tools_.files, target_.directory, destination_->name);
    WARDEN_ASSIGN_OR_RETURN(std::vector<backup::Manifest> copies, store.List());
    for (backup::Manifest& copy : copies) {
      const auto here = std::ranges::find(all, copy.id, &backup::Manifest::id);
      // The copy of a backup that a drill has found damaged may be good.
      if (here != all.end() && here->failed_drill()) *here = copy;
      if (here == all.end()) all.push_back(std::move(copy));
    }
  }
  std::ranges::stable_sort(all, std::greater(), &backup::Manifest::created);
  return &backups_.emplace(std::move(all));
}

Result<archive::Base> ArchivedStates::OpenBase(const backup::Manifest& backup) {
  Files& files = tools_.files;
  if (!backup.stored) {
    Result<archive::Base> here = archive::OpenBase(files, catalogue_, backup, keys_, tools_.stop);
    const Code code = here.status().code();
    const bool may_fetch = code == Code::kDataLoss || code == Code::kUnauthenticated;
    if (destination_ == nullptr || !may_fetch) return here;
  }
  metrics::Instruments instruments;
  Result<backup::Manifest> fetched = offsite::FetchBackup(
      target_, backup.id, *destination_, access_.fetch,
      {files, tools_.clock, tools_.log, instruments}, tools_.After(kFetchTime));
  if (fetched.status().code() == Code::kAlreadyExists) {
    fetched = backup::ReadManifest(files, target_.directory, backup.id);
  }
  if (fetched.status().code() == Code::kNotFound) {
    return Status(Code::kDataLoss, fetched.error().message());
  }
  WARDEN_RETURN_IF_ERROR(fetched.status());
  if (!access_.scratch.empty() && access_.reads_catalogue) {
    WARDEN_RETURN_IF_ERROR(CompareWithCatalogue(files, catalogue_, destination_->name, *fetched));
  }
  tools_.progress.Note("fetched backup " + backup.id + " from " + destination_->name);
  fetched_.insert(backup.id);
  return archive::OpenBase(files, target_.directory, *fetched, keys_, tools_.stop);
}

Files::Path ArchivedStates::DirectoryOf(const archive::Base& base) const {
  return fetched_.contains(base.manifest.id) ? target_.directory : catalogue_;
}

Result<archive::FoundMoment> ArchivedStates::Find(const archive::Moment& moment) {
  WARDEN_ASSIGN_OR_RETURN(const std::vector<backup::Manifest>* backups, Backups());
  Result<archive::FoundMoment> found =
      archive::FindMoment({.archive = *reader_,
                           .backups = *backups,
                           .open = [this](const backup::Manifest& each) { return OpenBase(each); },
                           .now = tools_.clock.Now(),
                           .stop = tools_.stop},
                          moment);
  if (found.ok() || complaints_.empty()) return found;
  return Status(found.error().code(),
                found.error().message() + "; a copy was not used: " + complaints_.front());
}

Result<backup::Manifest> ArchivedStates::Publish(const archive::FoundMoment& found,
                                                 std::optional<std::uint64_t> quota_bytes) const {
  return archive::AssembleBackup(
      catalogue_, *reader_, found,
      {.files = tools_.files,
       .clock = tools_.clock,
       .keys = keys_,
       .quota_bytes = quota_bytes ? quota_bytes : access_.cluster.quota_backend_bytes,
       .stop = tools_.stop,
       .progress = tools_.progress.Measure("snapshot")});
}

Result<ScratchFile> ArchivedStates::WriteScratch(const archive::FoundMoment& found) const {
  WARDEN_ASSIGN_OR_RETURN(ScratchFile file, ScratchFile::Create(ScratchDirectory()));
  WARDEN_RETURN_IF_ERROR(archive::WriteMoment(
      *reader_, found,
      {.files = tools_.files,
       .file = file.file(),
       .path = file.path(),
       .past = archive::ChoosePast(*reader_, found, access_.cluster.quota_backend_bytes),
       .stop = tools_.stop,
       .progress = tools_.progress.Measure("snapshot")}));
  return file;
}

std::vector<backup::RevisionMark> ArchivedStates::Marks() const {
  std::vector<backup::RevisionMark> marks;
  for (const archive::Chain& chain : reader_->listing().chains) {
    if (chain.cluster_id == 0) continue;
    marks.push_back({.cluster_id = chain.cluster_id,
                     .revision = reader_->listing().NewestOf(chain),
                     .at = std::max(chain.covered, chain.begun())});
  }
  return marks;
}

Result<std::map<std::string, std::int64_t>> ArchivedStates::ListNewerValues(
    const archive::Base& base) const {
  WARDEN_ASSIGN_OR_RETURN(
      const archive::Position position,
      archive::PositionOf(*base.snapshot->keys, base.manifest.cluster_id, tools_.stop));
  const archive::History history(*reader_, reader_->EraOf(base.manifest));
  const std::int64_t last = history.Reach(position.revision);
  WARDEN_RETURN_IF_ERROR(history.Prefetch(position.revision, last));
  std::map<std::string, std::int64_t> keys;
  const auto visit = [&](std::int64_t revision, const archive::ArchivedRecord& record) {
    std::string key(record.key());
    if (!record.is_delete || keys.contains(key))
      keys[std::move(key)] = record.is_delete ? revision : 0;
    return Status();
  };
  WARDEN_RETURN_IF_ERROR(history.ForEachRecordUntil(position, last, visit, tools_.stop));
  return keys;
}

}  // namespace warden::recovery_point
