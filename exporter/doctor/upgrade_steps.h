// Finds the steps of the manual's "From 0.1" that an installation has not taken yet.
//
// No file records which version set up an installation, so each step is found by the setting that
// it changes. The steps with a check of their own, such as the disk budget, are not repeated here.
#pragma once

#include <optional>

#include "exporter/base/finding.h"
#include "exporter/config/config.h"
#include "exporter/doctor/installed_service.h"

namespace warden::doctor {

// Returns notes, because everything keeps working without these steps. `service` is the systemd
// service that uses this configuration, if there is one.
Findings ListUpgradeSteps(const config::Config& config,
                          const std::optional<InstalledService>& service);

// The same for the service that is installed on this host.
Findings ExamineUpgradeSteps(Files& files, const Files::Path& config_file,
                             const config::Config& config);

}  // namespace warden::doctor
