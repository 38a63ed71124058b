// Plans the systemd service, including the copies that it needs of files that only root can read:
// etcd's TLS files and the etcd binary.
#pragma once

#include "exporter/setup/installation.h"

namespace warden::setup {

inline constexpr const char* kStateDirectory = "/var/lib/etcd-warden";

// Adds the service's files to the plan, whose data directories must be set. Changes nothing.
Status PlanService(Files& files, const InitOptions& options, Installation& plan);

// Returns the drop-ins that a unit from an earlier version lacks. Changes nothing.
Result<std::vector<NewFile>> PlanServiceUpdate(Files& files);

std::optional<int> FindSystemdVersion();

}  // namespace warden::setup
