// What an etcd makes of its flags, its variables and its configuration file.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "exporter/base/result.h"
#include "exporter/machine/installed.h"
#include "exporter/machine/launch.h"
#include "exporter/machine/settings_files.h"

namespace warden::machine {

// The path on this machine for a path in a container; nullopt: no volume shows it.
using HostPaths = std::function<std::optional<Files::Path>(const Files::Path&)>;

// `launch` starts etcd itself. `to_host` is empty unless etcd runs in a container, whose image can
// have further settings; the data directory must then be named. Fails if the configuration file or
// the data directory is out of reach.
Result<InstalledEtcd> DescribeLaunch(const SettingsFiles& files, const Launch& launch,
                                     const HostPaths& to_host = {});

// An etcd about which nothing is known but where it comes from.
inline InstalledEtcd UnknownEtcd(std::string source, const Status& reason) {
  return {.source = std::move(source), .unknown = reason.message()};
}

}  // namespace warden::machine
