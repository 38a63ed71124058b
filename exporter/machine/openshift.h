// Finds the etcd of a control-plane node of OpenShift or OKD.
#pragma once

#include <optional>

#include "exporter/machine/installed.h"
#include "exporter/machine/settings_files.h"

namespace warden::machine {

// A script in the pod computes the flags of etcd, so this reads only the variables and the volumes.
// The name and the addresses of the member stay unknown.
std::optional<InstalledEtcd> FindOpenShift(const SettingsFiles& files);

}  // namespace warden::machine
