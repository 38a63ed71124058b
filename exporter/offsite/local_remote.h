// Finds the local directories behind an rclone remote. A remote of type `local`, or one that wraps
// a path (alias, crypt, chunker, union and so on), looks off-site but may be on this host's disk.
#pragma once

#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/result.h"
#include "exporter/config/backup_config.h"

namespace warden::offsite {

// Returns absolute paths, which need not exist. The result is empty for a remote that only uses the
// network, and has several entries for a union. It does not contact the destination.
Result<std::vector<Files::Path>> ListLocalDirectories(const config::DestinationConfig& destination,
                                                      const Deadline& deadline);

}  // namespace warden::offsite
