// Continues a file that is no longer open. `Files` only creates files, which never endangers data.
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>

#include "exporter/base/open_file.h"

namespace warden {

// Appending starts at `offset`, and overwrites any bytes after it. Use this only for a file that
// can be made again, because a crash leaves a mixture of both versions.
Result<std::unique_ptr<WritableFile>> ReopenAt(const std::filesystem::path& path,
                                               std::uint64_t offset);

}  // namespace warden
