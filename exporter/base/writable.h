// Tells a preview whether a file could be made, without making one.
#pragma once

#include <filesystem>

#include "exporter/base/result.h"

namespace warden {

// Asks the kernel about the directory, or about its nearest parent if it does not exist yet.
Status CheckWritable(const std::filesystem::path& directory);

}  // namespace warden
