// Builds the recovery checklist for `status` from the records in the backup directory.
#pragma once

#include "exporter/health/recovery_checks.h"

namespace warden::health {

struct RecoveryReport {
  Recoverability recovery;
  Findings others = {};  // problems with the backups that the checklist does not show
};

// The cluster must have a `backup` section. Contacts no destination, and gives up on a disk that
// hangs.
RecoveryReport ReadRecoveryReport(const config::ClusterConfig& cluster,
                                  const diagnosis::Verdict& verdict, DaemonState daemon);

}  // namespace warden::health
