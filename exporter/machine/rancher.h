// Finds the etcd inside K3s and RKE2.
#pragma once

#include <optional>

#include "exporter/machine/installed.h"
#include "exporter/machine/launch.h"
#include "exporter/machine/settings_files.h"

namespace warden::machine {

bool IsRancherServer(const Launch& launch);

// nullopt: this K3s has another database. K3s only has an etcd if its settings or its data say so.
std::optional<Result<InstalledEtcd>> DescribeRancher(const SettingsFiles& files,
                                                     const Launch& launch);

}  // namespace warden::machine
