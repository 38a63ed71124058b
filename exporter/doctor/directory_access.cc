#include "exporter/doctor/directory_access.h"

#include <fmt/core.h>

#include <vector>

#include "exporter/base/shell_word.h"

namespace warden::doctor {
namespace {

// Returns the paths whose owners show who else writes to the directory.
std::vector<Files::Path> ListOccupiedPaths(Files& files, Files::Path directory) {
  std::vector<Files::Path> paths;
  if (const auto entries = files.ListNames(directory); entries.ok()) {
    for (const DirectoryEntry& entry : *entries) paths.push_back(directory / entry.name);
    return paths;
  }
  // A directory that cannot be listed may contain backups, and its parent can be inaccessible too.
  while (!files.Owner(directory).ok() && directory.has_relative_path()) {
    directory = directory.parent_path();
  }
  paths.push_back(directory);
  return paths;
}

}  // namespace

Remedy AdviseOnDirectoryAccess(Files& files, const Files::Path& directory,
                               std::uint32_t service_user) {
  for (const Files::Path& path : ListOccupiedPaths(files, directory)) {
    const Result<FileOwner> owner = files.Owner(path);
    if (!owner.ok() || owner->user == 0 || owner->user == service_user) continue;
    return {fmt::format("{0} belongs to UID {1}, but the service runs as UID {2}. If another host "
                        "writes there, give this host's service user UID {1}. Change the owner "
                        "only if no other host uses the directory. For both procedures, see ",
                        path.string(), owner->user, service_user),
            Invocation{.command = "help", .arguments = {"high-availability"}}};
  }
  return fmt::format(
      "unless another instance writes there as root, make the service user the owner: "
      "`chown -R etcd-warden: {}`",
      ShellWord(directory.string()));
}

}  // namespace warden::doctor
