// Controls a cluster's StatefulSet pods or containers through the operator's kubectl, docker or
// podman. A member's agent runs in a helper: a second pod or container with the member's volumes,
// network and user.
#pragma once

#include <stop_token>
#include <string>
#include <vector>

#include "exporter/base/finding.h"
#include "exporter/base/result.h"
#include "exporter/machine/down_etcd.h"
#include "exporter/machine/supervised_node.h"
#include "exporter/machine/workload_etcd.h"

namespace warden::workload {

// With this flag, the agent command only keeps a helper pod alive.
inline constexpr const char* kIdleFlag = "--idle";
// The default path of the configuration file in an etcd-warden pod or container.
inline constexpr const char* kDaemonConfig = "/etc/etcd-warden/etcd-warden.yaml";

struct Replica {
  std::string place;  // "pod/etcd-0", "container/etcd-1"
  std::string name;   // the likely name of its member
};

struct Helper {
  std::vector<std::string> command;  // starts etcd-warden in the helper; arguments follow it
  machine::WorkloadEtcd etcd;
  bool lacks_volume = false;  // a temporary directory stands in for a lost volume
};

// An etcd-warden that runs next to the members.
struct Daemon {
  std::string place;
  std::vector<std::string> command;  // starts etcd-warden there; arguments follow it
  std::string failure = {};          // why no command can run there
  bool is_sidecar = false;           // it shares a member's pod
  std::string config_file = kDaemonConfig;
};

// Thread-safe. `place` is that of a replica.
class Workload {
 public:
  virtual ~Workload() = default;

  // "statefulset/etcd" or "container/etcd-1".
  virtual std::string Name() const = 0;
  virtual std::vector<Replica> ListReplicas() const = 0;
  virtual Result<std::vector<Daemon>> ListDaemons() const = 0;
  // The replicas whose etcd is not running, with their state and their log.
  virtual std::vector<machine::DownEtcd> ListDown() const = 0;
  // Warns if the data is not on a persistent volume.
  virtual Findings CheckStorage() const = 0;
  // Whether the URL reaches these members, as seen from a daemon or from this host.
  virtual bool Serves(const std::string& url, bool is_from_daemon) const = 0;
  // For the plan: how members are stopped, and which other programs can interfere.
  virtual std::string DescribeStop() const = 0;
  virtual std::vector<std::string> ListRisks() const = 0;

  // A preview does not recreate a lost volume, so removing its helper leaves nothing behind.
  // kAlreadyExists: another recovery uses the member.
  virtual Result<Helper> StartHelper(const std::string& place, bool is_preview,
                                     const std::stop_token& stop) = 0;
  virtual Status RemoveHelper(const std::string& place) = 0;
  // `has_quorum` means that the member is healthy, so a preStop hook could remove it from its
  // cluster.
  virtual Result<std::string> Execute(machine::Control control, const std::string& place,
                                      bool has_quorum, const std::stop_token& stop) = 0;
};

}  // namespace warden::workload
