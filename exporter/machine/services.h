// Finds the systemd services that start etcd: directly, in a container or through a distribution.
#pragma once

#include <vector>

#include "exporter/machine/installed.h"
#include "exporter/machine/settings_files.h"

namespace warden::machine {

// A service that seems to start an etcd, but was not understood, is returned as unknown.
Result<std::vector<InstalledEtcd>> FindServices(const SettingsFiles& files,
                                                const InstalledOptions& options);

}  // namespace warden::machine
