#include "exporter/archive/stored_subject.h"

#include <algorithm>

#include "exporter/archive/inspector.h"
#include "exporter/backup/summary_cache.h"

namespace warden::archive {
namespace {

constexpr Seconds kStoredReadingTime{10};

Result<Kept> ReadKept(const config::BackupConfig& backup, const ArchiveStore& store,
                      const Clock& clock) {
  WARDEN_ASSIGN_OR_RETURN(const DigestKeys keys, DigestKeys::Read(backup.manifest_key_file));
  WARDEN_ASSIGN_OR_RETURN(const ArchiveReader archive, ArchiveReader::Open(&store, nullptr, keys));
  WARDEN_RETURN_IF_ERROR(CheckNewestChainIsLocal(backup, store.files()));
  if (archive.listing().chains.empty()) return Kept();
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr summary,
                          backup::ReadSummary(store.files(), backup.directory));
  return Summarize(archive.listing(),
                   Inspector(store.files(), clock, backup.directory)
                       .Inspect(archive, summary->backups, keys,
                                {.at = clock.Steady() + kStoredReadingTime, .stop = {}}));
}

}  // namespace

Status CheckNewestChainIsLocal(const config::BackupConfig& backup, Files& files) {
  const ArchiveStore store(files, backup.directory);
  const auto local = store.List().IgnoreError("the caller reads the archive next");
  if (!backup.archive || !local) return {};
  std::string newest = local->chains.empty() ? "" : local->chains.back().id;
  if (!local->segments.empty()) newest = std::max(newest, local->segments.back().chain);
  for (const config::DestinationConfig& destination : backup.destinations) {
    const auto until =
        ArchiveDestination(store, backup.directory, destination, {}).LoadState().until;
    if (until.empty() || until.rbegin()->first <= newest) continue;
    return {Code::kDataLoss, "chain " + until.rbegin()->first +
                                 " is missing in the backup directory; " + destination.name +
                                 " has it up to revision " +
                                 std::to_string(until.rbegin()->second)};
  }
  return {};
}

ArchiveSubject ReadStoredSubject(const config::BackupConfig& backup, Files& files,
                                 const Clock& clock) {
  const ArchiveStore store(files, backup.directory);
  const Result<Kept> kept = ReadKept(backup, store, clock);
  ArchiveSubject subject;
  subject.standing.kept = kept.ok() ? *kept : Kept{.holes = {kept.error().message()}};
  for (const config::DestinationConfig& destination : backup.destinations) {
    subject.copies[destination.name] =
        ArchiveDestination(store, backup.directory, destination, {}).LoadState();
  }
  return subject;
}

}  // namespace warden::archive
