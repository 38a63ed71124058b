// Finds the etcds of a machine, their data directories and their users. The sources are running
// processes, systemd, its files, static pods, and the distributions of Kubernetes.
//
// What was not understood completely is unknown. It is never replaced by a default of etcd, because
// an etcd that reads another directory would start without the restored data.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/files.h"
#include "exporter/config/config.h"
#include "exporter/machine/etcd_settings.h"
#include "exporter/machine/settings_files.h"
#include "exporter/machine/systemd.h"

namespace warden::machine {

// The distributions of Kubernetes that write the settings of their etcd, and start it themselves.
inline constexpr const char* kK3s = "k3s";
inline constexpr const char* kRke2 = "rke2";
inline constexpr const char* kK0s = "k0s";
inline constexpr const char* kOpenShift = "openshift";
inline constexpr const char* kTalos = "talos";

// k0s is an ordinary service whose data directory can be replaced. The other distributions keep
// state of their own about etcd, so only their commands restore it.
inline bool RestoresItself(std::string_view distribution) {
  return !distribution.empty() && distribution != kK0s;
}

class Supervisor;

// What stops and starts an etcd. For a distribution, this is the distribution's unit or manifest.
enum class Runner : std::uint8_t {
  kService,    // a systemd unit; `source` is its name
  kStaticPod,  // `source` is the path of its manifest
  kWorkload,   // a container engine, or a StatefulSet
  kProcess,    // nothing that is known: only the running process was found
};
std::string_view RunnerName(Runner runner);

// What the API server of k0s needs besides etcd's data.
struct K0sFiles {
  Files::Path pki;
  Files::Path config = {};           // empty if k0s runs with its defaults
  Files::Path encryption_file = {};  // empty if none is configured
};

struct InstalledEtcd {
  std::string source;  // "etcd.service", "/etc/kubernetes/manifests/etcd.yaml", "process 812"
  Runner runner = Runner::kService;
  std::string name;    // of the member; empty: not set, or unknown
  std::vector<std::string> peer_urls;  // advertised; empty: not set, or unknown
  Files::Path data_dir;                // empty: unknown
  std::optional<Files::Path> wal_dir;
  std::string user;                // of the service; empty: unknown
  std::optional<FileOwner> owner;  // the numbers of `user`; nullopt: unknown, or no such user
  // The members with which an etcd without data begins; empty: not set, or unknown.
  std::string initial_cluster;
  bool joins = false;  // --initial-cluster-state=existing: it cannot found a new cluster
  // Files that can have these settings: the manifest, or the unit and what the unit names.
  std::vector<Files::Path> settings_files;
  // Stops and starts an etcd in another pod or container (supervised_node.h); nullptr: none.
  std::shared_ptr<Supervisor> supervisor;
  // A process of another user or in a container. Every user can start one, so it decides nothing.
  bool is_hint = false;
  // Why the settings for the next start are unknown. If the other fields have values all the same,
  // they are those of the running etcd.
  std::string unknown;

  EtcdSettings settings;
  Files::Path program;           // empty: unknown, or in a container
  std::string image;             // of a static pod
  std::string image_version;     // of a container; empty: unknown
  bool is_in_container = false;  // its addresses are not those of the machine
  Files::Path peer_cert_file;    // on the machine; empty: none, or out of reach
  Files::Path peer_ca_file;      // the same
  // For clients. The lists are empty if they are unknown, and the files are on the machine.
  std::vector<std::string> client_urls;  // advertised
  std::vector<std::string> listen_client_urls;
  config::TlsConfig server_tls;   // the server's own certificate, and the CA of its clients
  std::string distribution = {};  // one of the names above; empty: none
  Files::Path distribution_binary = {};    // as in its unit, such as /opt/rke2/bin/rke2
  Files::Path snapshot_dir = {};           // where K3s or RKE2 saves snapshots of its own
  std::optional<K0sFiles> k0s_files = {};  // unset if the configuration of k0s is not understood
  Status systemd_failure = {};    // why systemd has not confirmed the unit files
  // The service's settings, if their name or directories differ from the running etcd's above.
  std::shared_ptr<const InstalledEtcd> edited = {};

  const InstalledEtcd& at_next_start() const { return edited ? *edited : *this; }
};

// Properties of the machine.
struct InstalledOptions {
  std::string host;  // host name
  std::vector<Files::Path> manifests = {"/etc/kubernetes/manifests"};
  // Directory that holds a manifest while its pod is stopped. Other such directories may be left
  // from other work. Empty: any of them.
  Files::Path holding = {};
  UnitQuery ask_systemd = {};  // empty: only the files of the units are read
  EditedTexts edited = {};
};

// The options for this machine, with which systemd is asked.
InstalledOptions ThisMachine();

// Returns one entry for each data directory, and one for each etcd whose settings are unknown.
// Fails if a place that could hide an etcd cannot be searched.
Result<std::vector<InstalledEtcd>> FindInstalled(Files& files, const InstalledOptions& options);

// Looks up a user and a group, given as names or numbers, in /etc/passwd and /etc/group. An empty
// group means the user's primary group. nullopt: there is no such user.
Result<std::optional<FileOwner>> FindAccount(Files& files, const std::string& user,
                                             const std::string& group);
// The same for the USER[:GROUP] of a container, from inside that container.
Result<FileOwner> FindContainerAccount(Files& files, const std::string& account);

}  // namespace warden::machine
