// Deletes one backup at the operator's request. Unlike retention (changes.h), this also removes a
// backup whose manifest is damaged or missing, and a compressed file that is truncated.
#pragma once

#include <string>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/files.h"

namespace warden::backup {

// The names of the backup's files that exist. Empty if the directory does not have the backup.
Result<std::vector<std::string>> ListFilesOfBackup(Files& files, const Files::Path& directory,
                                                   const std::string& id);

// Removes those files. Calls LockChanges, and fails with kAborted if the backup is pinned by then,
// unless `ignores_pins` is set.
Status EraseBackup(Files& files, const Files::Path& directory, const std::string& id,
                   bool ignores_pins, WallTime now);

}  // namespace warden::backup
