// Without a configuration for the local etcd, `status` and `doctor` simply check its health. This
// distinguishes that case from an installation that used to back it up, and has stopped.
#pragma once

#include <cstdint>
#include <optional>

#include "exporter/base/files.h"
#include "exporter/health/recoverability.h"

namespace warden::doctor {

// Returns a failed checklist if the service has lost its configuration file, or if that file now
// points away from the cluster whose backups it holds. Call it only if no configuration is in use.
std::optional<health::Recoverability> FindAbandonedBackups(Files& files,
                                                           std::optional<std::uint64_t> cluster_id);

}  // namespace warden::doctor
