#include "exporter/setup/config_text.h"

#include <filesystem>

#include "exporter/base/json.h"

namespace warden::setup {
namespace {

// Values are written as JSON, which is also valid YAML.
std::string FormatYamlSetting(std::size_t indent, const std::string& key, const Json& value) {
  return std::string(indent, ' ') + key + ": " + DumpJson(value) + "\n";
}

std::string FormatTls(const config::TlsConfig& tls) {
  std::string text;
  const auto add = [&text](const char* key, const std::filesystem::path& path) {
    if (!path.empty()) text += FormatYamlSetting(6, key, std::filesystem::absolute(path).string());
  };
  add("ca_file", tls.ca_file);
  add("cert_file", tls.cert_file);
  add("key_file", tls.key_file);
  if (tls.insecure_skip_verify) text += FormatYamlSetting(6, "insecure_skip_verify", true);
  return text.empty() ? text : "    tls:\n" + text;
}

std::string FormatStorage(const config::StorageSettings& storage) {
  std::string text;
  for (const config::StorageKey& key : config::kStorageKeys) {
    const std::string& value = storage.*key.value;
    if (!value.empty()) text += FormatYamlSetting(12, std::string(key.name), value);
  }
  return text.empty() ? text : "          storage:\n" + text;
}

std::string FormatFilesSection(const config::FilesConfig& files) {
  std::string text =
      "      files:                      # see `etcd-warden help control-plane-files`\n";
  text += FormatYamlSetting(8, "paths",
                            std::vector<std::string>(files.paths.begin(), files.paths.end()));
  if (!files.age_recipients.empty())
    text += FormatYamlSetting(8, "age_recipients", files.age_recipients);
  if (files.sealed_directory != config::FilesConfig().sealed_directory)
    text += FormatYamlSetting(8, "sealed_directory", files.sealed_directory.string());
  return text;
}

std::string FormatDestination(const BackupChoices& backups) {
  std::string text = "      destinations:\n        - name: offsite\n";
  text += FormatYamlSetting(10, "remote", backups.remote);
  if (backups.has_rclone_config) text += FormatYamlSetting(10, "rclone_config", kRcloneConfigName);
  text += FormatStorage(backups.storage);
  if (!backups.age_recipients.empty())
    text += FormatYamlSetting(10, "age_recipients", backups.age_recipients);
  text += "          compression: zstd\n";
  if (backups.is_put_only) return text + FormatYamlSetting(10, "put_only", true);
  if (const Result<ParsedJson> saved = ParseJson(backups.retention); saved.ok())
    return saved->is_null() ? text : text + FormatYamlSetting(10, "retention", Json(*saved));
  return text +
         "          retention:\n"
         "            rules: [{keep_last: 24, daily: 30, monthly: 12}]\n"
         "            scope: cluster        # count the copies of all hosts together\n";
}

}  // namespace

std::string FormatExporterConfig(const config::ClusterConfig& cluster) {
  std::string text =
      "clusters:\n" + FormatYamlSetting(2, "- name", cluster.name) + "    endpoints:\n";
  for (const config::Endpoint& endpoint : cluster.endpoints) {
    text += "      - " + DumpJson(endpoint.url) + "\n";
  }
  return text + FormatTls(cluster.tls) +
         "    discover: true                # monitor members added later\n"
         "    member_metrics: {proxy: true} # proxy etcd's own metrics to Prometheus\n";
}

std::string FormatFullConfig(const config::ClusterConfig& cluster, const BackupChoices& backups) {
  std::string text =
      "# `etcd-warden help configuration` describes every key.\n"
      "# Relative paths are relative to this file.\n" +
      FormatExporterConfig(cluster);
  if (cluster.auth) {
    text += "    auth:\n" + FormatYamlSetting(6, "username", cluster.auth->username) +
            FormatYamlSetting(6, "password_file", kPasswordName);
  }
  text += "    backup:\n" + FormatYamlSetting(6, "directory", backups.directory) +
          FormatYamlSetting(6, "manifest_key_file", kManifestKeyName) +
          "      schedules: [{every: 1h}]\n"
          "      archive: {keep_within: 24h} # point-in-time recovery window\n"
          "      retention:\n"
          "        rules: [{keep_last: 3, daily: 7, weekly: 4}]\n"
          "        keep_incidents: 5         # keep the first and last backup of 5 incidents\n"
          "      disk:                       # see `etcd-warden help disk-space`\n";
  text += "        min_free: " + backups.min_free + "\n";
  text +=
      "        compress: true            # compress all backups except the newest\n"
      "        when_full: thin           # delete old backups to make room for new ones\n"
      "      drill: {every: 24h}         # test a restore with a real etcd\n";
  if (!backups.remote.empty()) text += FormatDestination(backups);
  if (backups.files) text += FormatFilesSection(*backups.files);
  text +=
      "scrape:\n  message_labels: false           # omit the text labels of the older incident "
      "metrics\n";
  return text + "webhook:\n" + FormatYamlSetting(2, "bearer_token_file", kTokenName);
}

std::string FormatReaderConfig(const config::ClusterConfig& cluster, const std::string& key_file,
                               const BackupChoices& backups) {
  return FormatExporterConfig(cluster) + "    backup:\n" +
         FormatYamlSetting(6, "directory", backups.directory) +
         (key_file.empty() ? "" : FormatYamlSetting(6, "manifest_key_file", key_file)) +
         "      archive: {}\n" + FormatDestination(backups);
}

}  // namespace warden::setup
