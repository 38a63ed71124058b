// Checks that the backups fit on their disk, today and once retention has filled up. Pure.
#pragma once

#include <cstdint>
#include <optional>

#include "exporter/backup/summary.h"
#include "exporter/base/finding.h"
#include "exporter/config/backup_config.h"
#include "exporter/disk/policy.h"

namespace warden::doctor {

inline constexpr const char* kProjectionSubject = "projected disk use";

struct DiskUse {
  disk::Space space;
  std::uint64_t database_bytes = 0;
  std::optional<std::uint64_t> quota_bytes = {};
  backup::SummaryPtr backups = {};  // null: there are none, or they cannot be read
  WallTime now{};
};

Finding CheckRoomForBackup(const config::BackupConfig& config, const DiskUse& use);
Finding CheckProjectedUse(const config::BackupConfig& config, const DiskUse& use);

// Shows the lines that `init` would write, if the configuration has no `disk` section.
// `min_free` is the value to suggest.
Findings SuggestDiskSettings(const config::BackupConfig& config, const std::string& min_free);

}  // namespace warden::doctor
