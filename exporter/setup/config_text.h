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
inline constexpr const char* kStorageCaName = "storage-ca.pem";

// Returns a configuration for monitoring without backups. It has the cluster's name, endpoints and
// TLS files, and enables member discovery.
std::string FormatExporterConfig(const config::ClusterConfig& cluster);

struct BackupChoices {
  std::string directory;
  std::string remote = {};  // empty: no copies are made
  bool has_rclone_config = false;
  std::vector<std::string> age_recipients = {};
  bool is_put_only = false;
  std::string retention = {};  // of the destination, as YAML on one line; empty: the default
  config::StorageSettings storage = {};
  std::string min_free = "etcd";  // as YAML
  std::optional<config::FilesConfig> files = {};
};

// Returns the same configuration with hourly backups, the archive, retention, drills and the
// webhook.
std::string FormatFullConfig(const config::ClusterConfig& cluster, const BackupChoices& backups);

// Returns a configuration that only reads the backups at the destination. `key_file` may be empty.
std::string FormatReaderConfig(const config::ClusterConfig& cluster, const std::string& key_file,
                               const BackupChoices& backups);

}  // namespace warden::setup
