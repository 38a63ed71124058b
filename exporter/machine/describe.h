// Derives etcd's effective settings from its flags, environment and configuration file.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "exporter/base/result.h"
#include "exporter/machine/installed.h"
#include "exporter/machine/launch.h"
#include "exporter/machine/settings_files.h"

namespace warden::machine {

// Maps a container path to a host path. Returns nullopt if no volume contains it.
using HostPaths = std::function<std::optional<Files::Path>(const Files::Path&)>;

// `launch` must run etcd directly. `to_host` is set only for a container, whose image may add
// settings, so the data directory must then be explicit. Fails if the configuration file or the
// data directory is not accessible from the host.
Result<InstalledEtcd> DescribeLaunch(const SettingsFiles& files, const Launch& launch,
                                     const HostPaths& to_host = {});

// Returns a placeholder for an etcd whose settings could not be determined.
inline InstalledEtcd UnknownEtcd(Runner runner, std::string source, const Status& reason) {
  return {.source = std::move(source), .runner = runner, .unknown = reason.message()};
}

}  // namespace warden::machine
