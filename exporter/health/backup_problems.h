// Exports the findings about backups, as `status` shows them, for the alert rules.
#pragma once

#include <vector>

#include "exporter/diagnosis/incident.h"
#include "exporter/health/facts.h"
#include "exporter/metrics/page.h"

namespace warden::health {

// Leaves out what the cluster's `incidents` or a full backup disk explain.
void RenderBackupProblems(metrics::Page& page, const BackupFacts& facts,
                          const std::vector<diagnosis::Incident>& incidents);

}  // namespace warden::health
