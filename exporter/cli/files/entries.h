// Lists files for `files seal` and `files extract`.
#pragma once

#include <string>
#include <vector>

#include "exporter/base/file_tree.h"

namespace warden::cli {

// Returns the path below `root` of every entry that is not a directory.
inline std::vector<std::string> ListEntryPaths(const std::vector<TreeEntry>& entries,
                                               const Files::Path& root) {
  std::vector<std::string> paths;
  for (const TreeEntry& entry : entries) {
    if (entry.kind != TreeEntry::Kind::kDirectory) paths.push_back(root / entry.path);
  }
  return paths;
}

}  // namespace warden::cli
