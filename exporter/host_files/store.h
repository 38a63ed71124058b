// Stores the output of `files seal` in the backup directory, signs it, and applies retention.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/config/config.h"
#include "exporter/host_files/seal.h"
#include "exporter/offsite/file_versions.h"

namespace warden::host_files {

Files::Path FolderOf(const config::ClusterConfig& cluster);

// The local backups, and the known copies of all hosts.
Result<std::vector<backup::Brief>> ListKnownBackups(const config::ClusterConfig& cluster,
                                                    Files& files);

// Locks FolderOf(cluster) for writing. Returns null if another process has the lock.
Result<std::unique_ptr<FileLock>> TryLockFolder(const config::ClusterConfig& cluster, Files& files);

struct Comparison {
  offsite::FileVersions stored = {};
  // The report's version. Its missing manifests include those that only `stored` knows about.
  offsite::FileVersion sealed = {};
  // The host's newest version, if it is intact and has all the sealed files. It may have more:
  // files that vanish, as in `kubeadm reset`, must not displace the version that can bring them
  // back.
  std::optional<offsite::FileVersion> current = {};
};

Result<Comparison> CompareWithStored(const config::ClusterConfig& cluster, const SealReport& report,
                                     Files& files);

// Returns whether it stored a new version.
Result<bool> StoreSealed(const config::ClusterConfig& cluster, const Env& env);

// Deletes expired versions and the leftovers of a crash, and signs the rest with the current key.
Status MaintainVersions(const config::ClusterConfig& cluster, const Env& env);

}  // namespace warden::host_files
