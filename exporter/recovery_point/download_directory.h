// A restore without a configuration uses a temporary directory in place of a backup directory. It
// holds the downloaded snapshot only until that is restored.
#pragma once

#include <filesystem>

namespace warden::recovery_point {

inline constexpr const char* kDownloadDirectoryPrefix = "etcd-warden-fetched-";

inline bool IsDownloadDirectory(const std::filesystem::path& directory) {
  return directory.filename().string().starts_with(kDownloadDirectoryPrefix);
}

}  // namespace warden::recovery_point
