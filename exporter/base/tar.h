// Small POSIX ustar archives, in memory, so that their contents never touch a disk. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/file_tree.h"

namespace warden {

// Whether the path and the link target are short enough for ustar.
bool FitsInTar(const TreeEntry& entry);

Result<std::string> WriteTar(const std::vector<TreeEntry>& entries);

// Reads what WriteTar writes, and fails with kDataLoss otherwise. The paths are not checked.
Result<std::vector<TreeEntry>> ReadTar(std::string_view tar);

}  // namespace warden
