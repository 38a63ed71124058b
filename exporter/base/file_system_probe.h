// Finds out whether a file system responds.
#pragma once

#include <filesystem>

#include "exporter/base/result.h"

namespace warden {

// Blocks until the file system of `path`, or of its nearest existing parent, responds. An
// ActAsOwner can still end while another thread is blocked here.
Status AwaitFileSystem(const std::filesystem::path& path);

}  // namespace warden
