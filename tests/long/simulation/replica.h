// A host together with its checks, and what the simulation remembers about it.
#pragma once

#include <memory>
#include <vector>

#include "tests/long/simulation/data_check.h"
#include "tests/long/simulation/space_check.h"

namespace warden::simulation {

struct Replica {
  Replica(const config::BackupConfig& config, Cluster& cluster, Bucket& bucket, const Clock& clock,
          Report& report)
      : host(config, kCapacity, cluster, bucket, clock, report),
        inventory(host.disk(), host.directory(), bucket, cluster),
        context{host, inventory, cluster, bucket, clock, report} {}

  Host host;
  Inventory inventory;
  const HostContext context;
  PolicyCheck policy_check{context};
  SpaceCheck space_check{context, policy_check};
  DataCheck data_check{context};

  int number = 0;
  bool is_switched_off = false;
  int databases = 0;        // how many times the database fits into the usual room
  int spare_databases = 0;  // what the operator has freed on top of that
  Bytes usual_room = 0;
  bool is_disk_filled = false;
  int refusals = 0;                // in a row
  bool has_clock_stepped = false;  // since the last backup
};

// Shared, because a planned action can outlive the replacement of its host.
using Replicas = std::vector<std::shared_ptr<Replica>>;

}  // namespace warden::simulation
