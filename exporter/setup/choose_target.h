// Picks the target of a command. Pure. docs/reference/commands.md describes the order of
// precedence.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "exporter/machine/client_access.h"
#include "exporter/setup/target.h"

namespace warden::setup {

// An etcd on this host, or a cluster in containers or pods.
struct EtcdCandidate {
  std::optional<machine::ClientAccess> access = {};  // nullopt: unreachable from this host
  Status tls_files = {};                             // why the files of `access` are unusable
  // Set for a stopped member: the endpoints whose member list contains it.
  std::optional<std::vector<config::Endpoint>> peers = {};
  std::shared_ptr<workload::Workload> workload = {};
  bool is_service = false;  // systemd runs the container, and would restart it after a stop
};

// A backup directory whose newest backup lists an etcd of this host as a member.
struct BackupCandidate {
  Files::Path directory;
  std::string cluster_name;
  std::vector<std::string> member_names;
};

// The result of a Status call to 127.0.0.1:2379, with the TLS flags if there are any.
struct DefaultAddress {
  bool responds = false;
  bool hangs = false;
  bool drops_packets = false;  // it hangs because no connection is accepted or refused
  std::set<std::string> member_addresses = {};
};

struct Candidates {
  Result<config::Config> config = config::Config();  // the content of ConfigFileFor
  Status skipped_config = {};  // the result of loading the default file, if flags bypass it
  DefaultAddress default_address = {};
  std::vector<EtcdCandidate> local = {};
  Status local_failure = {};
  bool has_service = false;  // a service or static pod of etcd is in use, or may be
  std::vector<EtcdCandidate> workloads = {};
  Status workload_failure = {};
  std::set<std::string> internal_urls = {};  // endpoints that resolve only in a container network
  std::vector<BackupCandidate> backups = {};
  Status backup_failure = {};
};

struct Choice {
  Result<Target> target;      // kInvalidArgument lists the choices if there are several
  std::vector<Remedy> notes;  // tell the user what was chosen, also before an error
};
Choice ChooseTarget(const TargetFlags& flags, const TargetEnvironment& environment,
                    const Candidates& candidates);

// Discovery uses these three rules to skip what cannot affect the choice.
//
// The configuration file that is in question; empty: none.
std::string ConfigFileFor(const TargetFlags& flags, const TargetEnvironment& environment);
// The cluster to use from the installed file; empty: its only one. nullopt: a plaintext etcd at
// 127.0.0.1:2379 outranks the file, because scripts rely on this default of etcdctl. A file that
// cannot be loaded may describe that etcd, so it is never outranked.
std::optional<std::string> MatchInstalledConfig(const Candidates& candidates);
// False if the host has at most a packaged etcd that has never run.
bool HasLocalEtcd(const Candidates& candidates);

}  // namespace warden::setup
