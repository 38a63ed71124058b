#include "exporter/offsite/mounted.h"

#include <fmt/core.h>

#include <algorithm>
#include <vector>

#include "exporter/backup/changes.h"
#include "exporter/offsite/abilities.h"
#include "exporter/offsite/copy.h"
#include "exporter/offsite/share.h"

namespace warden::offsite {
namespace {

Invocation ForgetAll(const config::DestinationConfig& destination) {
  return {"backup rebuild", {"--forget-all", "--destination", destination.name}};
}

// Whether the directory has a copy: of these or, with `any`, of another machine.
bool HasCopy(const std::vector<DirectoryEntry>& entries, const backup::Summary& copies, bool any) {
  return std::ranges::any_of(entries, [&](const DirectoryEntry& entry) {
    const std::string id = IdOfManifest(entry.name);
    return !id.empty() && (any || copies.Find(id) != nullptr);
  });
}

// The mount point was lost with the cache, but the claims still show that there were copies.
Status CheckWithoutCache(const config::DestinationConfig& destination,
                         const DestinationStore& store, Files& files) {
  WARDEN_ASSIGN_OR_RETURN(const Claims claims, store.ReadClaims());
  if (claims.expected.empty()) return {};
  WARDEN_ASSIGN_OR_RETURN(const auto entries, IfPresent(files.ListNames(destination.remote)));
  if (entries && HasCopy(*entries, {}, true)) return {};
  return LostCopies(destination, claims.expected.size(), "has none now");
}

}  // namespace

bool IsAbsent(const config::DestinationConfig& destination, Files& files) {
  const Files::Path place = destination.remote;
  return place.is_absolute() && PingShare(place).ok() &&
         files.ListNames(place).status().code() == Code::kNotFound;
}

Result<std::string> MountPointOf(const Files::Path& directory, Files& files) {
  Files::Path point = directory.lexically_normal();
  if (!point.is_absolute()) return std::string();
  WARDEN_RETURN_IF_ERROR(PingShare(directory));
  if (!point.has_filename()) point = point.parent_path();  // "/backups/"
  Result<std::uint64_t> device = files.Device(point);
  while (device.status().code() == Code::kNotFound && point.has_relative_path()) {
    point = point.parent_path();
    device = files.Device(point);
  }
  if (!device.ok()) return device.error();
  while (point.has_relative_path()) {
    const Result<std::uint64_t> above = files.Device(point.parent_path());
    // Without the parent's device, the mount point is unknown. A wrong one would stop later copies.
    if (!above.ok()) return above.error();
    if (*above != *device) break;
    point = point.parent_path();
  }
  return point.string();
}

void RememberLocation(const config::DestinationConfig& destination, Files& files,
                      CopyState& state) {
  const Result<std::string> point = MountPointOf(destination.remote, files);
  if (point.ok()) {
    state.mount_point = *point;
  } else if (state.remote != destination.remote) {
    state.mount_point.clear();
  }
  state.remote = destination.remote;
}

std::string IdOfManifest(std::string_view name) {
  const std::string suffix = backup::ManifestName("");
  if (!name.ends_with(suffix)) return "";
  std::string id(name.substr(0, name.size() - suffix.size()));
  return backup::IsId(id) ? id : "";
}

Status LostCopies(const config::DestinationConfig& destination, std::size_t count,
                  const std::string& now) {
  const bool is_local = Files::Path(destination.remote).is_absolute();
  const std::string repair = is_local ? "mount its disk" : "check `remote` in the configuration";
  return {
      Code::kUnavailable,
      fmt::format("{}: the destination had {} and {}", destination.remote, CountCopies(count), now),
      {repair + ", or, if the copies were deleted on purpose, run ", ForgetAll(destination)}};
}

Status CheckIsMounted(const config::DestinationConfig& destination, const DestinationStore& store,
                      Files& files) {
  const Files::Path place = destination.remote;
  if (!place.is_absolute()) return {};
  WARDEN_RETURN_IF_ERROR(PingShare(place));
  const CopyState known = store.State();
  if (!known.remote.empty() && known.remote != destination.remote) return {};
  WARDEN_ASSIGN_OR_RETURN(const backup::SummaryPtr summary,
                          store.summary().Read(backup::Freshness::kRecent));
  const std::vector<backup::Brief>& copies = summary->backups;
  if (copies.empty()) {
    return known.remote.empty() ? CheckWithoutCache(destination, store, files) : Status();
  }
  // The newest copy is mostly there, and spares the listing.
  const Result<DirectoryEntry> newest = files.Stat(place / backup::ManifestName(copies[0].id));
  const Result<std::vector<DirectoryEntry>> entries =
      newest.ok() ? std::vector{*newest} : files.ListNames(place);
  if (entries.status().code() == Code::kNotFound) {
    return LostCopies(destination, copies.size(), "is now missing");
  }
  const Result<std::string> mounted = MountPointOf(destination.remote, files);
  if (!mounted.ok() && Files::Path(known.mount_point).has_relative_path()) {
    return mounted.error()
        .WithCode(Code::kUnavailable)
        .WithContext(destination.remote + ": check whether a disk is mounted at " +
                     known.mount_point)
        .AndRemedy("make sure that `stat` works for this path");
  }
  // The mount points are ancestors of the same directory, so the shorter one is further up.
  if (mounted.ok() && mounted->size() < known.mount_point.size()) {
    return {Code::kUnavailable,
            fmt::format("{}: the disk that was mounted at {} has {} and is not mounted now",
                        destination.remote, known.mount_point, CountCopies(copies.size())),
            {"mount it, or, if the destination was moved to another disk on purpose, run ",
             ForgetAll(destination)}};
  }
  // A directory that may not be listed can still take copies.
  if (!entries.ok() || !AbilitiesOf(destination).must_read) return {};
  // On the same disk as before, others may have deleted ours.
  const bool is_same_disk = mounted.ok() && *mounted == known.mount_point;
  if (HasCopy(*entries, *summary, is_same_disk)) return {};
  return LostCopies(destination, copies.size(), "has none now");
}

}  // namespace warden::offsite
