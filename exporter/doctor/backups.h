// Whether backups of a cluster can be taken, kept, copied and rehearsed on this machine.
#pragma once

#include <cstdint>
#include <stop_token>
#include <string>

#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/finding.h"
#include "exporter/config/config.h"
#include "exporter/health/facts.h"

namespace warden::doctor {

// Whether a command took the latest backup within the age limit. Nothing else shows that a cron job
// runs.
bool HasRecentManualBackup(const backup::Subject& catalog);

// What is configured, and what is missing in it. `has_trigger`: alerts or an external job start
// backups. Pure.
Findings CheckBackupPolicy(const config::ClusterConfig& cluster, bool has_trigger);

// That the directory can be written to, by whoever runs this, and has room for a database of that
// size; 0: unknown. And that its newest good backup is as young as it should be.
Findings CheckCatalogue(const health::Sources& sources, const health::BackupFacts& facts,
                        std::uint64_t database_bytes,
                        std::optional<std::uint64_t> quota_bytes = {});

// Whether there is an etcd for drills that is not older than the cluster's `version`, which may be
// empty; nothing where no drills are configured.
Findings CheckDrills(const config::ClusterConfig& cluster, const std::string& version,
                     const Deadline& deadline);

}  // namespace warden::doctor
