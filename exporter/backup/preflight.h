// The checks that a backup job and its dry run share.
#pragma once

#include <vector>

#include "exporter/backup/manifest.h"
#include "exporter/snapshot/take.h"

namespace warden::backup {

// kFailedPrecondition if a restore has superseded the cluster `found_id`, and it responds only on
// hosts that the restore left out. An undo also brings it back, but on the restored hosts.
Status CheckNotAbandoned(etcd::Cluster& cluster, std::uint64_t found_id, const Manifest& newest,
                         const Files::Path& directory, const Env& env);

// Makes `context` accept only the cluster of the newest backup in `directory`, or a successor.
void ExpectClusterOf(const Manifest& newest, const Files::Path& directory,
                     snapshot::Context& context);

// The members that a job would back up, best first, or the error of its first attempt.
Result<std::vector<snapshot::Source>> PreviewSources(etcd::Cluster& cluster,
                                                     const Files::Path& directory, const Env& env);

// The error for a process that has locked `directory` and does not respond.
Status RequestNotAccepted(const Files::Path& directory);

}  // namespace warden::backup
