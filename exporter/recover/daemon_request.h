// The protocol between DaemonClient and the agent in the daemon's pod or container.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "exporter/recover/cluster_survey.h"
#include "exporter/recover/request.h"
#include "exporter/restore/planner.h"

namespace warden::recover {

enum class DaemonStep : std::uint8_t {
  kListClusters,    // returns the ConfiguredClusters
  kOpen,            // chooses the cluster, and returns an OpenedCluster
  kList,            // returns a StoreListing
  kSample,          // returns the state with more samples
  kFindDifference,  // receives a file with Samples, and returns a revision or null
  kPlan,            // announces and sends the snapshot, and returns the plan
  kAdopt,           // records the plan's new cluster ID, so that backups continue
  kPin,             // pins the plan's backup, and returns a clause that says so, or ""
  kUndo,            // records that the plan's restore was undone
};

struct ConfiguredCluster {
  std::string name;
  std::vector<std::string> endpoints;

  void ListFields(RecordFields& fields);
};

struct ConfiguredClusters {
  std::vector<ConfiguredCluster> clusters;

  void ListFields(RecordFields& fields);
};

struct OpenedCluster {
  Credentials credentials;
  // Used only to decide which daemon replica to prefer.
  bool has_loss = false;
  std::optional<WallTime> last_backup;

  void ListFields(RecordFields& fields);
};

struct StoreListing {
  std::vector<BackupState> states;
  std::vector<UnusableStore> unusable_stores;
  backup::Lineage lineage;
  std::optional<diagnosis::DataLoss> loss;

  void ListFields(RecordFields& fields);
};

struct DaemonRequest {
  DaemonStep step = DaemonStep::kListClusters;
  std::string cluster = {};
  std::optional<BackupState> state = {};
  mvcc::SamplePoints points = {};
  restore::PlanOptions wanted = {};  // only the fields that a recovery sets
  std::string plan = {};

  void ListFields(RecordFields& fields);
};

}  // namespace warden::recover
