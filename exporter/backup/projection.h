// Estimates how much disk space the scheduled backups use once retention has filled up. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "exporter/backup/summary.h"
#include "exporter/config/backup_config.h"

namespace warden::backup {

// Kubernetes objects compress about this well, unless they are encrypted at rest.
inline constexpr double kAssumedCompression = 5;

// The ratio of the newest compressed backup; nullopt if there is none.
std::optional<double> MeasureCompression(const Summary& summary);

// Includes the bases that the archive pins and the snapshot in progress, but not the archive's
// segments, alerts or pins. It errs on the high side, because one backup can satisfy several
// numbers of a rule. nullopt: no rule limits the backups.
std::optional<std::uint64_t> ProjectDiskUse(const config::BackupConfig& config,
                                            std::uint64_t database_bytes, double compression,
                                            WallTime now);

}  // namespace warden::backup
