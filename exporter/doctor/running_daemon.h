// The daemon's local socket, from which `status` and `doctor` fetch the daemon's settings and its
// history of the cluster. A connection carries one request and one report, both JSON. No request
// changes anything.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "exporter/base/local_socket.h"
#include "exporter/base/record.h"
#include "exporter/config/config.h"

namespace warden::doctor {

inline constexpr const char* kInstalledConfig = "/etc/etcd-warden/etcd-warden.yaml";
inline constexpr const char* kStateDirectory = "/var/lib/etcd-warden";

bool IsInstalledConfig(const Files::Path& file);

// Returns a hash of the configuration. It excludes comments, and also secrets, which could
// otherwise be guessed from it.
std::string ConfigDigest(const config::ValidConfig& config);

// Tells `maintenance start` whether Prometheus knows that the daemon's host may go down.
struct MaintenanceReport {
  Status read = {};              // why etcd does not let the daemon read the window
  WallTime idle_since = {};      // the last scrape, or else the daemon's start
  WallTime exported_until = {};  // the end of this host's window in the last scrape
  std::int64_t scrapes = 0;      // consecutive scrapes with that value

  void ListFields(RecordFields& fields);
};

// NOLINTNEXTLINE(bugprone-exception-escape): the JSON library throws only if memory runs out.
struct DaemonReport {
  std::string listen_address = {};
  std::string web_config_file = {};
  Files::Path credentials_directory = {};  // systemd's copies of the TLS files; empty: none
  std::string own_metrics = {};            // only for DaemonTopic::kItself
  std::string config_digest = {};          // only for DaemonTopic::kItself
  Json readings = {};                      // only for DaemonTopic::kCluster

  std::optional<MaintenanceReport> maintenance = {};  // only for DaemonTopic::kCluster
  // Only for DaemonTopic::kItself: the last scrape of any cluster, or else the daemon's start.
  std::optional<WallTime> idle_since = {};
  std::optional<bool> serves_tls = {};  // fixed at startup; only with a web configuration
};

enum class DaemonTopic { kItself, kCluster };

// Queries the daemon that runs with `config_file` or, if that is empty, the daemon without a file
// that has the same first endpoint. Returns kNotFound if there is none, and kPermissionDenied if
// the caller may not query it or does not trust its user. The caller must compare the cluster ID in
// the readings.
Result<DaemonReport> AskDaemon(const Files::Path& config_file, const config::ClusterConfig& cluster,
                               DaemonTopic topic, const Deadline& deadline);

// Builds a report. `cluster` is nullopt for kItself. Otherwise it is the cluster's name, which is
// empty without a configuration.
using Reporter = std::function<Result<DaemonReport>(const std::optional<std::string>& cluster)>;

// The daemon's side of AskDaemon. Also removes the sockets that killed daemons left behind.
Result<std::unique_ptr<LocalServer>> ServeReports(const Files::Path& config_file,
                                                  const config::ClusterConfig& cluster,
                                                  const Reporter& reporter);

}  // namespace warden::doctor
