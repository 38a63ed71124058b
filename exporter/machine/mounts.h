// The mounts that this process sees, from /proc/self/mountinfo.
#pragma once

#include <string>
#include <vector>

#include "exporter/base/files.h"

namespace warden::machine {

struct Mount {
  std::string id;
  // The mounted file or directory, as a path in its file system. It follows renames.
  std::string root;
  Files::Path point;
  std::string type;  // such as "ext4"

  // A bind mount keeps showing a file that has been deleted or replaced.
  bool IsDeleted() const { return root.ends_with("//deleted"); }
};

Result<std::vector<Mount>> ListMounts(Files& files);

// The mount that contains the path or the target of its links, or nullptr.
const Mount* FindMount(const std::vector<Mount>& mounts, const Files::Path& path);

}  // namespace warden::machine
