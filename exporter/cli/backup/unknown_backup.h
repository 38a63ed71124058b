// For the commands that find a backup only through the catalog's local indexes.
#pragma once

#include <string>

#include "exporter/cli/flags/backup_target.h"

namespace warden::cli {

// If neither the backup directory nor an index has the backup, asks the destinations for their
// copies. Failures become warnings.
void RefreshCopiesIfUnknown(const config::ClusterConfig& cluster, const std::string& name,
                            CommandEnv& command, const Deadline& deadline);

}  // namespace warden::cli
