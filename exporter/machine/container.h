// Reads the command of a service that starts etcd in a container, such as `podman run`.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "exporter/base/files.h"
#include "exporter/machine/launch.h"
#include "exporter/machine/settings_files.h"

namespace warden::machine {

// Whether the command starts a container. Then etcd's flags have paths of the container.
bool StartsContainer(const std::vector<std::string>& command);

// Finds etcd in the container, or an image that has its name and starts it, such as
// "quay.io/coreos/etcd:v3.5.0". Returns the end of the command if there is neither.
std::vector<std::string>::const_iterator FindInContainer(const std::vector<std::string>& command);

// How the container starts etcd: with the variables of --env and --env-file. Fails if such a file
// cannot be read.
Result<Launch> LaunchInContainer(const SettingsFiles& files, const Launch& outside);

// A named volume has no absolute path on the host, but it hides the volumes around it.
struct Volume {
  Files::Path on_host;
  Files::Path in_container;
  // Only for a static pod's volumes.
  bool is_read_only = false;
  std::string type = {};  // of the hostPath, such as "DirectoryOrCreate"
};
std::vector<Volume> VolumesOf(const std::vector<std::string>& command);

// Maps a path in a container through the innermost volume. nullopt: no volume shows it.
std::optional<Files::Path> FindOnHost(const std::vector<Volume>& volumes, const Files::Path& path);

}  // namespace warden::machine
