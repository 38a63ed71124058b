// Stores the output of `files seal` in the backup directory, signs it, and applies retention.
#pragma once

#include <optional>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/config/config.h"
#include "exporter/offsite/file_versions.h"

namespace warden::host_files {

Files::Path FolderOf(const config::ClusterConfig& cluster);

// The local backups, and the known copies of all hosts.
Result<std::vector<backup::Brief>> ListKnownBackups(const config::ClusterConfig& cluster,
                                                    Files& files);

// The host's newest version, if it is intact and has all the sealed files. It may have more: files
// that vanish, as in `kubeadm reset`, must not displace the version that can bring them back.
Result<std::optional<offsite::FileVersion>> FindCurrent(const config::ClusterConfig& cluster,
                                                        const offsite::FileVersion& sealed,
                                                        Files& files);

// Returns whether it stored a new version.
Result<bool> StoreSealed(const config::ClusterConfig& cluster, const Env& env);

// Deletes expired versions and the leftovers of a crash, and signs the rest with the current key.
Status MaintainVersions(const config::ClusterConfig& cluster, const Env& env);

}  // namespace warden::host_files
