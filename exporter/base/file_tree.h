// Files with their modes and owners, which the Files interface does not expose.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/files.h"

namespace warden {

struct TreeEntry {
  enum class Kind { kFile, kDirectory, kLink, kOther };

  std::string path;  // relative
  Kind kind = Kind::kFile;
  unsigned mode = 0600;
  FileOwner owner = {};
  WallTime modified = {};
  std::string content = {};  // for a link, its target

  friend bool operator==(const TreeEntry&, const TreeEntry&) = default;
};

struct PathInfo {
  TreeEntry entry;  // without the content
  std::uint64_t size_bytes = 0;
  std::uint64_t inode = 0;
  WallTime changed = {};  // ctime, which a copy cannot preserve
};

// Follows symbolic links.
Result<PathInfo> InspectPath(const Files::Path& path);

// Returns the entries that do not exist below `root`. Fails with kAlreadyExists if something else
// is in the place of an entry. Fails with kDataLoss if an entry could reach outside `root`: each
// must follow its parent directory, and a link must point to a name in its own directory.
Result<std::vector<TreeEntry>> FindMissingEntries(const Files::Path& root,
                                                  const std::vector<TreeEntry>& entries);

// Creates the result of FindMissingEntries, durably. Never replaces a file or follows a link below
// `root`. Drops the setuid and setgid bits, and sets the owners only if the caller is root.
Status CreateEntries(const Files::Path& root, const std::vector<TreeEntry>& entries);

}  // namespace warden
