// Finds out who else uses the disk of a backup directory. The sandboxed daemon cannot see that, so
// `init` writes the result into the configuration.
#pragma once

#include <string>

#include "exporter/base/files.h"

namespace warden::machine {

// A value for `backup.disk.min_free`, as YAML. `directory` need not exist yet. A disk counts as
// shared with etcd unless it is clearly dedicated.
std::string SuggestMinFree(Files& files, const Files::Path& directory);

}  // namespace warden::machine
