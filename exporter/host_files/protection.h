// Tells `status` and `doctor` whether this host's control plane files are protected.
#pragma once

#include "exporter/base/env.h"
#include "exporter/base/finding.h"
#include "exporter/config/config.h"

namespace warden::host_files {

// Contacts no destination. Returns nothing if the feature is off and no API server runs here.
Findings CheckProtection(const config::ClusterConfig& cluster, Files& files, WallTime now);

// Whether an API server's files are among those that `files seal` finds.
bool CoversApiServer(const config::ClusterConfig& cluster, Files& files);

// Checks that age accepts the recipients, and that the daemon has none of their private keys.
Findings CheckRecipients(const config::BackupConfig& backup, const Deadline& deadline);

}  // namespace warden::host_files
