// Whether the disk of a local destination is mounted. Files written to an unmounted mount point
// would be hidden after the mount.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "exporter/base/files.h"
#include "exporter/base/result.h"
#include "exporter/config/backup_config.h"
#include "exporter/offsite/store.h"

namespace warden::offsite {

// Whether the destination is a local directory that does not exist.
bool IsAbsent(const config::DestinationConfig& destination, Files& files);

// The mount point of the disk that has the directory, or will have it. Empty unless the path is
// absolute, which an rclone remote never is.
Result<std::string> MountPointOf(const Files::Path& directory, Files& files);

// Sets the place of the copies in `state`. Keeps the mount point if it cannot be found now.
void RememberLocation(const config::DestinationConfig& destination, Files& files, CopyState& state);

// The id in the name of a copy's manifest; empty if `name` is not the name of a manifest.
std::string IdOfManifest(std::string_view name);

// The error for a destination that had `count` copies. `now` says what is wrong, such as "is
// missing".
Status LostCopies(const config::DestinationConfig& destination, std::size_t count,
                  const std::string& now);

// Returns kUnavailable if the destination is a local directory, `store` lists copies there, and
//   - the disk that had the copies is not mounted, or its mount point cannot be found now, or
//   - the directory has none of the copies or, on the disk that had them, no copy at all. With
//     `put_only`, an empty directory is accepted: something
//     else may remove the copies there.
Status CheckIsMounted(const config::DestinationConfig& destination, const DestinationStore& store,
                      Files& files);

}  // namespace warden::offsite
