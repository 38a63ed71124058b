// An etcd that Kubernetes or a container engine runs, as its pod or container describes it.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "exporter/base/record.h"
#include "exporter/machine/describe.h"

namespace warden::machine {

inline constexpr ErrorReason kNoVolume{"no_volume"};

struct WorkloadEtcd {
  std::string source;                                   // "pod/etcd-0", "container/etcd-1"
  std::vector<std::string> command = {};                // empty: the image starts etcd
  std::map<std::string, std::string> environment = {};  // overrides the helper's variables
  // The command can have "$(NAME)", and the helper has a second container that runs etcd's image.
  bool is_pod = false;
  std::vector<Files::Path> volumes = {};  // the mounts that outlive the container
  std::string address = {};  // "host" or "host:port"; used if the advertised URL is not reachable
  // The equivalent commands for an operator to run manually.
  std::string stop_command = {};
  std::string start_command = {};
  std::string log_command = {};

  void ListFields(RecordFields& fields);
};

// Whether the scripts of Bitnami's image start this etcd.
bool HasBitnamiScripts(const ProgramFlags& environment);

// Derives etcd's settings from the workload. Fails if a start script could change them.
Result<InstalledEtcd> DescribeWorkloadEtcd(Files& files, const WorkloadEtcd& workload,
                                           const HostPaths& to_host);

// Like DescribeWorkloadEtcd, but runs inside the helper container, which has etcd's mounts,
// environment and user. Returns a client URL that the helper can reach. Fails unless the data is in
// a volume.
Result<InstalledEtcd> DescribeFromHelper(Files& files, WorkloadEtcd workload);

// Returns the volume that contains the path, or an empty path.
Files::Path FindVolume(const WorkloadEtcd& workload, const Files::Path& path);

// The password that Bitnami's scripts give to the user root; empty if there is none.
Result<std::string> ReadRootPassword(Files& files, const InstalledEtcd& etcd);

}  // namespace warden::machine
