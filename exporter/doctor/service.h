// Checks that the systemd service can use its configuration, and whether it needs a reload or a
// restart to apply it.
#pragma once

#include <string>
#include <vector>

#include "exporter/doctor/service_files.h"
#include "exporter/doctor/setup.h"

namespace warden::doctor {

// Lists the changes that only a restart applies. This compares the running process with the unit
// instead of looking at timestamps, so rewriting a file with the same settings changes nothing.
Result<std::vector<std::string>> ListRestartReasons(const ServiceState& service,
                                                    const std::vector<ServicePath>& paths,
                                                    const Env& env);

// Whether the service is turned off because cron takes the backups: it is installed but not
// enabled, and the configuration has no work for it.
bool IsReplacedByCron(Files& files, const Files::Path& config_file, const config::Config& config);

// For `check-config`: the problems that the service would have with its files.
Findings ExamineServiceFiles(const Files::Path& config_file, const config::ValidConfig& config,
                             const Env& env);

// For `doctor`: the same, followed by a request for either a reload or a restart, if one is needed.
Findings ExamineService(const Files::Path& config_file, const config::ValidConfig& config,
                        const DaemonSetup& daemon, const Env& env);

}  // namespace warden::doctor
