// The cluster that a command works on, and the inputs that select it. discovery.h collects the
// candidates, and choose_target.h picks one.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/files.h"
#include "exporter/config/config.h"
#include "exporter/workload/stateful_set.h"

namespace warden::setup {

inline constexpr const char* kConfigVariable = "ETCD_WARDEN_CONFIG";
inline constexpr const char* kInstalledConfig = "/etc/etcd-warden/etcd-warden.yaml";

enum class ContainerUse {
  kPublishedPorts,  // the command is only a client
  kAskDaemon,       // it can also run in the etcd-warden container next to the members
  kControl,         // it stops and starts the containers
};

// What a command does if this user may not read the installed configuration. Any other failure to
// load it is always an error.
enum class IfConfigDenied {
  kFail,
  kUseDefaultAddress,  // warn, and use a plaintext etcd at 127.0.0.1:2379, as etcdctl would
  kUseLocalEtcd,       // warn, and use any etcd on this host
};

// What a command can work with. The default describes a plain etcd client.
struct TargetScope {
  ContainerUse containers = ContainerUse::kPublishedPorts;
  bool loads_config = false;  // it loads all clusters of Target::config_file itself
  // Falls back to the other members' endpoints if the local member is stopped.
  bool asks_peers = false;
  bool uses_local_backups = false;
  std::vector<std::string> host_members = {};  // the member names in --host
  IfConfigDenied if_denied = IfConfigDenied::kFail;
};

// The command line, with etcdctl's variables filled in.
struct TargetFlags {
  TargetScope scope = {};
  std::string config_file = {};
  std::string cluster = {};
  std::optional<config::ClusterConfig> destination = {};  // as saved at a --destination URL
  std::string container = {};
  workload::StatefulSetOptions stateful_set = {};  // unused without a name

  // An invalid variable is harmless while a flag overrides it, so these errors are reported late.
  Result<config::ClusterConfig> etcdctl;  // endpoints (default: 127.0.0.1:2379) and TLS
  std::optional<Result<config::AuthConfig>> user = {};
  std::string explicit_flag = {};  // the first etcdctl flag on the command line itself
  bool has_endpoints = false;
  bool has_tls = false;

  bool specifies_config() const { return !config_file.empty() || !cluster.empty(); }
  bool specifies_connection() const { return has_endpoints || has_tls; }
  bool specifies_workload() const { return !container.empty() || !stateful_set.name.empty(); }
};

struct TargetEnvironment {
  std::string config_file = {};   // from FindConfigFile
  bool is_from_variable = false;  // otherwise it is the installed file
  bool is_terminal = false;
};

struct Target {
  // Has no endpoints if only an etcd-warden next to the members can reach them.
  config::ClusterConfig cluster = {};
  std::string config_file = {};                       // empty: none
  bool is_named = false;                              // by flags or a file, not by discovery
  std::shared_ptr<workload::Workload> workload = {};  // null: the members run on hosts
  bool asks_daemon = false;  // ContainerUse::kAskDaemon: run the command next to the members
  // The error to report instead of overwriting data, if the workload is only a guess.
  Status unconfirmed = {};
  Status config_failure = {};  // why the default configuration, which is not in use, does not load
};

// Whether the text is the package's sample configuration, with its settings unchanged.
bool IsPackagedSample(std::string_view text);

// Returns the file that ETCD_WARDEN_CONFIG specifies, or else the installed file; empty if there is
// none.
std::string FindConfigFile(Files& files);

// Returns the cluster of that name, or the only cluster if `name` is empty. The failure lists the
// names.
Result<const config::ClusterConfig*> ChooseCluster(const config::Config& config,
                                                   const std::string& name);
// Extends the default configuration's load error with advice on working without that file.
Status ExplainUnusableConfig(const Status& failure);
// The error of a command that needs a configuration file and has none.
Status MissingConfigError();
// A placeholder in that error's remedy, which the CLI replaces with the running command.
inline constexpr const char* kThisCommandInPod = "COMMAND";

}  // namespace warden::setup
