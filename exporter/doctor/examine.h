// Looks at everything that etcd-warden needs to do its work: a cluster, and the machine that it
// runs on.
#pragma once

#include <stop_token>

#include "exporter/base/env.h"
#include "exporter/base/finding.h"
#include "exporter/config/config.h"
#include "exporter/doctor/recovery_key.h"
#include "exporter/health/recoverability.h"
#include "exporter/offsite/round_trip.h"

namespace warden::doctor {

struct ExamineOptions {
  bool has_webhook = false;
  bool is_discovered = false;  // no flag or file has named the cluster
  Milliseconds timeout{};
  Files::Path config_file = {};
  const offsite::RecoveryKit* kit = nullptr;  // only `init` has one
  const SavedKey* saved_key = nullptr;        // to be tested; may be null
};

struct Examination {
  Findings checks;
  std::optional<health::Recoverability> recovery = {};  // nullopt: there is no configuration
};

// One cluster, from its endpoints to the drills of its backups. Changes nothing but that it writes
// a small file to the backup directory and to each destination, and removes it again; begins a
// snapshot of one member and leaves it. Blocks for `timeout` at most for the members, and for as
// long again for each of login, snapshot, destinations and programs. The test of a saved key and
// the probes of the destinations take longer, and are recorded.
Examination ExamineCluster(const config::ClusterConfig& cluster, const ExamineOptions& options,
                           const Env& env);

}  // namespace warden::doctor
