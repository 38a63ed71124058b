// Tells a preview whether a file could be made, without making one.
#pragma once

#include <cstdint>
#include <filesystem>

#include "exporter/base/result.h"

namespace warden {

// Asks the kernel about the directory, or about its nearest parent if it does not exist yet.
Status CheckWritable(const std::filesystem::path& directory);

// False if that is unknown.
bool IsOnReadOnlyDisk(const std::filesystem::path& path);

// Whether the permissions certainly keep this user from writing. The user can have further groups,
// so a file that its group may write is not closed.
bool IsClosedTo(const std::filesystem::path& path, std::uint32_t user);

}  // namespace warden
