// The part of an upgrade check that concerns backups: a drill with the new binary, and whether the
// scheduled drills will keep working.
#pragma once

#include <optional>
#include <string>

#include "exporter/base/env.h"
#include "exporter/base/finding.h"
#include "exporter/config/config.h"

namespace warden::drill {

struct NewEtcd {
  Files::Path path;     // absolute
  std::string version;  // may be newer than any that etcd-warden knows
};
// Fails with kInvalidArgument unless it is an etcd binary that runs on this host.
Result<NewEtcd> OpenNewEtcd(const Files::Path& binary, const Env& env);

// Starts the binary on the latest backup, in the format of the version that took it, and compares
// the data. Stores no report, so it neither raises an alert nor counts as a drill.
Finding DrillWithNewEtcd(const config::ClusterConfig& cluster, const NewEtcd& etcd, const Env& env);

// Returns a warning if the drills would have no binary for the upgraded cluster's backups.
// `replaced` is the binary of this host's member; it may be empty.
std::optional<Finding> CheckDrillsAfterUpgrade(const config::ClusterConfig& cluster,
                                               const NewEtcd& etcd, const Files::Path& replaced,
                                               const Env& env);

}  // namespace warden::drill
