// Tracks the backups that remain at a location that is no longer configured.
#pragma once

#include <string>
#include <vector>

#include "exporter/base/files.h"
#include "exporter/config/backup_config.h"

namespace warden::offsite {

enum class IndexEntries {
  kAll,
  kVerified,  // the others come from write-only credentials, so no listing could bring them back
};

// Moves a destination's index out of the catalog (backup/locations.h), because nothing checks those
// copies any more. DescribeStranded still reads it.
Status SetIndexAside(Files& files, const Files::Path& directory, const std::string& destination,
                     IndexEntries entries);

// Sets aside the indexes of removed destinations, and deletes the former indexes of locations that
// are configured again. Call it when a configuration takes effect.
Status SetRemovedIndexesAside(const config::BackupConfig& config, Files& files);

// Returns a warning for each location that is no longer configured, and that has the only known
// copy of a backup. Reads only the backup directory.
std::vector<std::string> DescribeStranded(const config::BackupConfig& config, Files& files);

}  // namespace warden::offsite
