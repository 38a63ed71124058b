// Checks whether a file could be created, without creating one. Dry runs use this.
#pragma once

#include <cstdint>
#include <filesystem>

#include "exporter/base/result.h"

namespace warden {

// Asks the kernel about the directory, or about its nearest parent if it does not exist yet.
Status CheckWritable(const std::filesystem::path& directory);

// Returns false if the file system cannot be queried.
bool IsOnReadOnlyDisk(const std::filesystem::path& path);

// Whether the permissions definitely prevent this user from writing. The user's groups are unknown,
// so a group-writable file counts as writable.
bool IsUnwritableBy(const std::filesystem::path& path, std::uint32_t user);
bool IsUnreadableBy(const std::filesystem::path& path, std::uint32_t user);

}  // namespace warden
