// Plans the service of systemd, and what it needs from root: the keys of etcd, and its program.
#pragma once

#include "exporter/setup/installation.h"

namespace warden::setup {

inline constexpr const char* kStateDirectory = "/var/lib/etcd-warden";

// Adds the files to the plan, whose data directories are known. Changes nothing.
Status PlanService(Files& files, const InitOptions& options, Installation& plan);

// Returns the drop-ins that a unit from an earlier version lacks. Changes nothing.
Result<std::vector<NewFile>> PlanServiceUpdate(Files& files);

std::optional<int> FindSystemdVersion();

}  // namespace warden::setup
