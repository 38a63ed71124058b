#include "exporter/offsite/stranded.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <tuple>

#include "exporter/backup/locations.h"
#include "exporter/base/sha256.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/offsite/store.h"

namespace warden::offsite {
namespace {

// A destination can move more than once, so the name depends on the location.
std::string NameFormerIndex(const std::string& destination, const std::string& remote) {
  constexpr std::size_t kDigits = 8;
  Sha256 digest;
  digest.Add(remote);
  return destination + backup::kFormerIndexMark + FormatHex(digest.Digest()).substr(0, kDigits);
}

// Earlier versions did not record the location.
bool IsLocationConfigured(const config::BackupConfig& config, const std::string& index,
                          const std::string& remote) {
  return std::ranges::any_of(config.destinations, [&](const config::DestinationConfig& each) {
    return remote.empty() ? each.name == index : each.remote == remote;
  });
}

}  // namespace

Status SetIndexAside(Files& files, const Files::Path& directory, const std::string& destination,
                     IndexEntries entries) {
  DestinationStore index(files, directory, destination);
  WARDEN_ASSIGN_OR_RETURN(std::vector<backup::Manifest> copies, index.List());
  if (entries == IndexEntries::kVerified) {
    std::erase_if(copies, [](const backup::Manifest& copy) { return copy.stored->proof.empty(); });
  }
  if (copies.empty()) return {};
  const CopyState state = index.State();
  DestinationStore former(files, directory, NameFormerIndex(destination, state.remote));
  WARDEN_RETURN_IF_ERROR(former.SaveState(state));
  for (const backup::Manifest& copy : copies) {
    WARDEN_RETURN_IF_ERROR(former.Record(copy));
    WARDEN_RETURN_IF_ERROR(index.Forget(copy.id));
  }
  return {};
}

Status SetRemovedIndexesAside(const config::BackupConfig& config, Files& files) {
  const Files::Path indexes = config.directory / backup::kCopiesName;
  WARDEN_ASSIGN_OR_RETURN(const auto entries, IfPresent(files.List(indexes)));
  for (const DirectoryEntry& entry : entries.value_or(std::vector<DirectoryEntry>())) {
    const std::string& name = entry.name;
    if (!entry.is_directory) continue;
    if (backup::IsFormerIndex(name)) {
      const std::string remote = DestinationStore(files, config.directory, name).State().remote;
      if (IsLocationConfigured(config, name, remote)) {
        WARDEN_RETURN_IF_ERROR(files.RemoveTree(indexes / name));
      }
    } else if (std::ranges::count(config.destinations, name, &config::DestinationConfig::name) ==
               0) {
      WARDEN_RETURN_IF_ERROR(SetIndexAside(files, config.directory, name, IndexEntries::kVerified));
    }
  }
  return {};
}

std::vector<std::string> DescribeStranded(const config::BackupConfig& config, Files& files) {
  const Files::Path indexes = config.directory / backup::kCopiesName;
  const auto names = files.ListNames(indexes);
  const auto local =
      backup::SummaryCache::Of(files, config.directory)->Read(backup::Freshness::kNames);
  if (!names.ok() || !local.ok()) return {};  // a new host, or a user who cannot see the backups

  std::set<std::string> reachable;
  for (const backup::Brief& each : (*local)->backups) {
    if (each.local.form != backup::LocalForm::kOffloaded) reachable.insert(each.id);
  }
  std::vector<std::tuple<std::string, std::string, backup::SummaryPtr>> abandoned;
  for (const DirectoryEntry& entry : *names) {
    const DestinationStore store(files, config.directory, entry.name);
    const auto copies = store.summary().Read(backup::Freshness::kNames);
    if (!copies.ok()) continue;
    const std::string remote = store.State().remote;
    if (!IsLocationConfigured(config, entry.name, remote)) {
      abandoned.push_back({entry.name, remote.empty() ? entry.name : remote, *copies});
      continue;
    }
    for (const backup::Brief& copy : (*copies)->backups) reachable.insert(copy.id);
  }

  std::vector<std::string> warnings;
  for (const auto& [name, remote, copies] : abandoned) {
    const auto count = std::ranges::count_if(
        copies->backups, [&](const backup::Brief& copy) { return !reachable.contains(copy.id); });
    if (count == 0) continue;
    const Remedy remedy("to take them along, configure both destinations and run ",
                        {"backup copy", {"--from-destination", "OLD", "--destination", "NEW"}},
                        "; to leave them there, delete " + (indexes / name).string());
    warnings.push_back(
        fmt::format("{} is no longer configured, but has the only known copy of {}; {}", remote,
                    Count(static_cast<std::size_t>(count), "backup"), remedy.Format()));
  }
  return warnings;
}

}  // namespace warden::offsite
