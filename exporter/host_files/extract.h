// Writes decrypted files below a directory.
#pragma once

#include <vector>

#include "exporter/base/file_tree.h"

namespace warden::host_files {

// Returns the entries that were missing. Identical files are left alone, so it can be repeated.
// If any file differs, nothing is written.
Result<std::vector<TreeEntry>> Extract(const std::vector<TreeEntry>& entries,
                                       const Files::Path& root, bool is_preview);

}  // namespace warden::host_files
