// Finds etcd on an OpenShift or OKD control plane node.
#pragma once

#include <optional>

#include "exporter/machine/installed.h"
#include "exporter/machine/settings_files.h"

namespace warden::machine {

// A script in the pod computes etcd's flags, so this reads only the variables and volumes. The
// member's name and addresses stay unknown.
std::optional<InstalledEtcd> FindOpenShift(const SettingsFiles& files);

}  // namespace warden::machine
