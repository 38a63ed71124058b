// Checks that `backup.disk.min_free` suits whatever shares the disk with the backups.
#pragma once

#include "exporter/base/files.h"
#include "exporter/base/finding.h"
#include "exporter/config/backup_config.h"

namespace warden::doctor {

Findings CheckDiskFloor(const config::BackupConfig& config, Files& files);

}  // namespace warden::doctor
