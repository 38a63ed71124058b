#include "exporter/backup/locations.h"

#include <algorithm>
#include <set>
#include <utility>

#include "exporter/backup/summary_cache.h"
#include "exporter/base/record_store.h"

namespace warden::backup {
namespace {

constexpr std::size_t kUploadClaimsBytesMax = std::size_t{64} << 20;

// The one field of offsite/claims.h that is needed here.
struct UploadClaims {
  std::vector<std::string> uploaded = {};

  void ListFields(RecordFields& fields) { fields("uploaded", uploaded, Presence::kAdded); }
};

Result<std::vector<std::string>> ListIndexedDestinations(Files& files,
                                                         const Files::Path& directory) {
  WARDEN_ASSIGN_OR_RETURN(const auto entries, IfPresent(files.ListNames(directory / kCopiesName)));
  std::vector<std::string> names;
  for (const DirectoryEntry& entry : entries.value_or(std::vector<DirectoryEntry>())) {
    if (!IsFormerIndex(entry.name)) names.push_back(entry.name);
  }
  return names;
}

Result<std::vector<Brief>> ListUploads(Files& files, const Files::Path& directory,
                                       const std::string& destination) {
  WARDEN_ASSIGN_OR_RETURN(
      const std::string text,
      files.ReadAll(directory / kClaimsName / (destination + ".json"), kUploadClaimsBytesMax));
  WARDEN_ASSIGN_OR_RETURN(const UploadClaims claims, ParseRecord<UploadClaims>(text));
  WARDEN_ASSIGN_OR_RETURN(
      const SummaryPtr index,
      SummaryCache::Of(files, directory / kCopiesName / destination, Stored::kCopies)
          ->Read(Freshness::kNames));
  std::vector<Brief> uploads;
  for (const std::string& id : claims.uploaded) {
    if (const Brief* copy = index->Find(id)) uploads.push_back(*copy);
  }
  return uploads;
}

}  // namespace

Result<std::vector<IndexedCopy>> ListIndexedCopies(Files& files, const Files::Path& directory,
                                                   const std::string& id) {
  WARDEN_ASSIGN_OR_RETURN(const auto destinations, ListIndexedDestinations(files, directory));
  std::vector<IndexedCopy> copies;
  for (const std::string& destination : destinations) {
    auto copy = ReadManifest(files, directory / kCopiesName / destination, id)
                    .IgnoreError("without a readable record, no copy is known there");
    const auto report =
        IfPresent(LoadRecord<LossReport>(files, directory / kClaimsName / (destination + ".lost")));
    if (!copy || !copy->stored || !report.ok()) continue;
    if (report->value_or(LossReport()).lost.contains(id)) continue;
    copies.push_back({destination, *std::move(copy)});
  }
  return copies;
}

std::vector<Brief> ListOwnBackups(Files& files, const Files::Path& directory,
                                  const Summary& local) {
  constexpr const char* kIfUnread = "the local backups are still listed";
  std::vector<Brief> backups = local.backups;
  std::set<std::string> added;
  const auto destinations = ListIndexedDestinations(files, directory).IgnoreError(kIfUnread);
  for (const std::string& destination : destinations.value_or(std::vector<std::string>())) {
    auto uploads = ListUploads(files, directory, destination).IgnoreError(kIfUnread);
    if (!uploads) continue;
    for (Brief& copy : *uploads) {
      if (local.Find(copy.id) != nullptr || !added.insert(copy.id).second) continue;
      copy.local.form = LocalForm::kOffloaded;
      backups.push_back(std::move(copy));
    }
  }
  std::ranges::stable_sort(backups, std::greater(), &Brief::created);
  return backups;
}

}  // namespace warden::backup
