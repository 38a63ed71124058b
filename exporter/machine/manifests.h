// Finds an etcd that runs as a static pod.
#pragma once

#include <vector>

#include "exporter/machine/installed.h"
#include "exporter/machine/settings_files.h"

namespace warden::machine {

// Reads etcd.yaml. While its pod is stopped, the manifest is in a holding directory. A manifest
// that was not understood is returned as unknown.
Result<std::vector<InstalledEtcd>> FindStaticPods(const SettingsFiles& files,
                                                  const InstalledOptions& options);

}  // namespace warden::machine
