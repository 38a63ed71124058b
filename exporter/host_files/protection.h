// Decides whether this host's control plane could start from the saved files.
#pragma once

#include "exporter/base/env.h"
#include "exporter/base/finding.h"
#include "exporter/config/config.h"

namespace warden::host_files {

// Reads only local records. Returns one finding, whose `since` is the last known run of `files
// seal`:
//
//   kOk          the files are current, complete and at every destination, or were in the last ten
//   minutes kWarning     sealing has stopped, a needed file is left out, or a version is not
//   uploaded kNotChecked  the first version is still on its way, or no API server runs here as a
//   static pod kUnknown     the records cannot be read kNote        the feature is off on a
//   Kubernetes node; on other hosts there is no finding
Findings CheckProtection(const config::ClusterConfig& cluster, Files& files, WallTime now);

// Saves what CheckProtection needs for its grace period. The report of `files seal` is not enough,
// because it vanishes at a reboot and when its service stops.
Status RecordProtection(const config::ClusterConfig& cluster, const Env& env);

// Whether an API server's files are among those that `files seal` finds.
bool CoversApiServer(const config::ClusterConfig& cluster, Files& files);

// Checks that age accepts the recipients, and that the daemon has none of their private keys.
Findings CheckRecipients(const config::BackupConfig& backup, const Deadline& deadline);

}  // namespace warden::host_files
