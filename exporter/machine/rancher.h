// Finds the etcd inside K3s and RKE2.
#pragma once

#include <optional>

#include "exporter/machine/installed.h"
#include "exporter/machine/launch.h"
#include "exporter/machine/settings_files.h"

namespace warden::machine {

bool IsRancherServer(const Launch& launch);

// Returns nullopt if this server has no etcd, judging by its settings and its data.
std::optional<Result<InstalledEtcd>> DescribeRancher(const SettingsFiles& files,
                                                     const Launch& launch);

}  // namespace warden::machine
