// Tells the daemon about a command's temporary files outside the backup directory, so that it gives
// up no history because of them.
#pragma once

#include <cstdint>
#include <memory>

#include "exporter/base/temporary_directory.h"

namespace warden::backup {

// Keep the result for as long as the `bytes` in ScratchDirectory() exist. Returns null if they are
// on another file system, or if the backup directory is read-only.
std::unique_ptr<TemporaryDirectory> NoteScratchFiles(Files& files, const Files::Path& backup_dir,
                                                     std::uint64_t bytes);

// The size of the files that uploads, downloads, drills and commands will remove again.
std::uint64_t MeasureTemporaryFiles(Files& files, const Files::Path& backup_dir);

}  // namespace warden::backup
