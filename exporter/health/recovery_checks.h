// Decides the state of each recovery check. A check fails through a finding that has an alert, and
// is verified only by recorded evidence. Pure.
#pragma once

#include <utility>
#include <vector>

#include "exporter/config/config.h"
#include "exporter/diagnosis/verdict.h"
#include "exporter/health/facts.h"
#include "exporter/health/recoverability.h"

namespace warden::health {

enum class DaemonState {
  kRunning,
  kReloadFailed,  // it runs, but would not start again with the installed configuration
  kStopped,
  kHung,
  kUnknown,  // this user cannot query it
};

struct RecoveryEvidence {
  const config::BackupConfig& config;
  const BackupFacts& backups;
  const diagnosis::Verdict* verdict = nullptr;  // null: the members were not queried
  DaemonState daemon = DaemonState::kRunning;
  // What `doctor` has just found out, and the daemon may not know yet.
  std::vector<std::pair<CheckId, Finding>> tests = {};
};

Recoverability AssessRecovery(const RecoveryEvidence& evidence);
Recoverability AssessWithoutBackups();

// Returns the failed checks as findings, except those that `reported` already has.
Findings ListFailedChecks(const Recoverability& recovery, const Findings& reported);

}  // namespace warden::health
