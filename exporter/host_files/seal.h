// The privileged step: encrypts the files, and leaves the result for the daemon. It takes no input
// from the daemon, so a compromised daemon cannot choose the files or the recipients.
//
//   <sealed_directory>/<cluster>.tar.age    the encrypted files
//   <sealed_directory>/<cluster>.json       a SealReport
#pragma once

#include <string>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/config/config.h"
#include "exporter/host_files/collect.h"

namespace warden::host_files {

inline constexpr const char* kSealServiceName = "etcd-warden-files.service";

struct SealReport {
  offsite::FileVersion version = {};  // the daemon assigns `id` and `stored`
  WallTime checked = {};
  WallTime overdue = {};  // after this time, the files count as unwatched
  std::string error = {};
  WallTime manifests_changed = {};  // when a manifest was last added, moved or removed

  // Whether a missing manifest has probably been moved aside only to restart its pod.
  bool AreManifestsUnsettled() const;
  void ListFields(RecordFields& fields);
};

// In this module, every cluster must have a `backup.files` section.
Files::Path SealedArchivePath(const config::ClusterConfig& cluster);
Files::Path SealReportPath(const config::ClusterConfig& cluster);

// The clusters with a `backup.files` section. Opens none of the configuration's secrets.
Result<std::vector<config::ClusterConfig>> LoadClustersToSeal(Files& files,
                                                              const Files::Path& config_file);

enum class SealMode { kPreview, kOnce, kWatch };

// Encrypts the files unless they are unchanged, and reports the outcome to the daemon.
// For `initial_mounts`, see Collect.
Result<Collected> Seal(const config::ClusterConfig& cluster, SealMode mode, const Env& env,
                       const std::vector<machine::Mount>& initial_mounts = {});

// Seals until stopped, and follows changes of the configuration. Errors are only logged, because a
// sidecar that exits would make the daemon's pod unready.
void WatchAndSeal(const Files::Path& config_file, const Env& env);

}  // namespace warden::host_files
