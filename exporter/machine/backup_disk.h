// Finds out who else uses the disk of a backup directory. The sandboxed daemon cannot see that, so
// `init` writes the result into the configuration.
#pragma once

#include <string>

#include "exporter/base/files.h"
#include "exporter/machine/kubelet_limits.h"

namespace warden::machine {

// A value for `backup.disk.min_free`, as YAML. `directory` need not exist yet. A disk counts as
// shared with etcd unless it is clearly dedicated.
std::string SuggestMinFree(Files& files, const Files::Path& directory);

// The `min_free` value for a disk that is shared with this kubelet, and the percentage in it.
std::string FormatNodeFloor(const KubeletLimits& kubelet);
int ChooseNodeFloorPercent(const KubeletLimits& kubelet);

// Whether the path is on a file system whose volumes share their free space, such as btrfs or ZFS.
Result<bool> IsOnPooledStorage(Files& files, const Files::Path& path);

}  // namespace warden::machine
