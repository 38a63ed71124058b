// Gets a backup from a destination. This is the same for an offloaded backup, whose manifest is
// still in the backup directory, and for a copy that has outlived its local backup.
#pragma once

#include <string>
#include <vector>

#include "exporter/config/config.h"
#include "exporter/offsite/fetch.h"

namespace warden::recovery_point {

struct CopyRequest {
  const config::ClusterConfig& cluster;
  std::string name;  // an ID, a part of one, or "latest"
  offsite::FetchOptions fetch = {};
  Files::Path scratch = {};  // receives the backup; empty: the backup directory does
};

// Returns the manifest of the backup, whose snapshot is a local file afterwards. `refused` gets the
// reason for each newer copy that "latest" has passed over.
Result<backup::Manifest> FetchFrom(const config::DestinationConfig& destination,
                                   const CopyRequest& request, const Env& env,
                                   std::vector<std::string>& refused);

// Hashes a copy as it is stored, at the first destination that has it. This needs neither a key nor
// disk space. kDataLoss: the copy is missing or damaged.
Status VerifyAnyCopy(const config::BackupConfig& config, const backup::Manifest& backup,
                     const Env& env);

}  // namespace warden::recovery_point
