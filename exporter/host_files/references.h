// Finds the files that a command line or a Kubernetes configuration file refers to.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "exporter/host_files/selection.h"
#include "exporter/machine/container.h"

namespace warden::host_files {

inline constexpr std::size_t kConfigBytesMax = std::size_t{1} << 20;

struct PathFlag {
  std::string name;
  Files::Path path;

  // Other flags with a path specify logs, sockets, directories or key prefixes.
  bool IsInput() const;
};

// Every absolute path in the flags, including those in repeated flags and in lists.
std::vector<PathFlag> ListPathFlags(const std::vector<std::string>& words);

// Adds a file as needed, and in turn the files that it refers to. `path` is as its reader sees it,
// and `mounts` maps it to the host. A path outside them is part of the container's image.
void AddWithReferences(Files& files, const Files::Path& path,
                       const std::vector<machine::Volume>& mounts, Selection& selection);

}  // namespace warden::host_files
