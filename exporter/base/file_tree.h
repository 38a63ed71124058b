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

struct TreeDifference {
  std::vector<TreeEntry> missing = {};
  std::vector<TreeEntry> changed = {};  // another file or link is in their place
};

// Compares the entries with what is below `root`. Fails with kAlreadyExists if only one of the two
// is a directory. Fails with kDataLoss if an entry could reach outside `root`: each must follow its
// parent directory, and a link must point to a name in its own directory.
Result<TreeDifference> CompareEntries(const Files::Path& root,
                                      const std::vector<TreeEntry>& entries);

// Creates missing entries, durably. Never replaces a file or follows a link below `root`. Drops the
// setuid and setgid bits, and sets the owners only if the caller is root.
Status CreateEntries(const Files::Path& root, const std::vector<TreeEntry>& entries);

// Gives the file or link in the place of `entry` another name in its directory. Never replaces a
// file or follows a link below `root`.
Status RenameEntry(const Files::Path& root, const TreeEntry& entry, const std::string& name);

}  // namespace warden
