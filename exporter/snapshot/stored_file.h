// Opens a snapshot in whichever form the backup directory has it. The daemon can change the form at
// any time, so a path from a listing or a restore plan may be out of date.
#pragma once

#include <memory>
#include <string_view>

#include "exporter/base/files.h"

namespace warden::snapshot {

// These are appended to "<id>.db".
inline constexpr std::string_view kCompressedSuffix = ".zst";
inline constexpr std::string_view kOffloadedSuffix = ".offsite";

inline constexpr ErrorReason kOffloadedBackup{"offloaded_backup"};

bool HasCompressedName(const Files::Path& path);

// Returns `path`, unless it is missing and the other one of "<id>.db" and "<id>.db.zst" exists.
Files::Path FindStoredFile(Files& files, const Files::Path& path);

// Returns the uncompressed content of the file that FindStoredFile selects. It needs no disk space,
// and stays readable if the backup is compressed or deleted. Other files are opened as they are.
// kNotFound with kOffloadedBackup: only a destination has the snapshot.
Result<std::unique_ptr<ReadableFile>> OpenStoredFile(Files& files, const Files::Path& path);

}  // namespace warden::snapshot
