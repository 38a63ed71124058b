// Lets commands that read only the catalog's local indexes find backups that exist only off-site.
#pragma once

#include <string>

#include "exporter/cli/flags/backup_target.h"

namespace warden::cli {

// If neither the backup directory nor an index has the backup, refreshes the indexes from the
// destinations. Failures become warnings.
void RefreshCopiesIfUnknown(const config::ClusterConfig& cluster, const std::string& name,
                            CommandEnv& command, const Deadline& deadline);

}  // namespace warden::cli
