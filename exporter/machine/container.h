// Reads the command of a service that starts etcd in a container, such as `podman run`.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/files.h"
#include "exporter/machine/launch.h"
#include "exporter/machine/settings_files.h"

namespace warden::machine {

// Whether the command starts a container. Then etcd's flags have paths of the container.
bool StartsContainer(const std::vector<std::string>& command);

// Finds the program in the container, or an image that has its name and starts it, such as
// "quay.io/coreos/etcd:v3.5.0". Returns the end of the command if there is neither.
std::vector<std::string>::const_iterator FindInContainer(const std::vector<std::string>& command,
                                                         std::string_view program);

// How the container starts this program: with the variables of --env and --env-file. Fails if such
// a file cannot be read.
Result<Launch> LaunchInContainer(const SettingsFiles& files, const Launch& outside,
                                 std::string_view program);

// Finds the directory of this machine that the container sees at `path`, by the volumes of the
// command. nullopt: no volume shows it.
std::optional<Files::Path> FindOnHost(const std::vector<std::string>& command,
                                      const Files::Path& path);

}  // namespace warden::machine
