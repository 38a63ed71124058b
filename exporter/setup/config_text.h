// Writes the text of a configuration for one cluster. Pure.
#pragma once

#include <string>
#include <vector>

#include "exporter/config/config.h"

namespace warden::setup {

// The files next to the configuration.
inline constexpr const char* kManifestKeyName = "manifest.key";
inline constexpr const char* kTokenName = "etcd-warden.token";
inline constexpr const char* kPasswordName = "etcd.password";
inline constexpr const char* kRcloneConfigName = "rclone.conf";

// The configuration of an exporter without backups. It has the name, the endpoints and the TLS
// files of the cluster, and finds the other members.
std::string FormatExporterConfig(const config::ClusterConfig& cluster);

struct BackupChoices {
  std::string directory;
  std::string remote = {};  // empty: no copies are made
  bool has_rclone_config = false;
  std::vector<std::string> age_recipients = {};
};

// The same with hourly backups, the archive, retention, drills and the webhook.
std::string FormatFullConfig(const config::ClusterConfig& cluster, const BackupChoices& backups);

}  // namespace warden::setup
