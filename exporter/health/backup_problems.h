// Exports backup findings as metrics for the alert rules. The findings come from AddBackups() in
// assess.h, which `status`, `doctor` and the status page also use.
#pragma once

#include <vector>

#include "exporter/collector/problem_text.h"
#include "exporter/diagnosis/incident.h"
#include "exporter/health/facts.h"
#include "exporter/metrics/page.h"

namespace warden::health {

// Renders the findings whose alerts are listed in backup_problems.cc. Suppresses those that the
// cluster's `incidents` or a full backup disk already explain. Also renders the texts that the
// backup alerts quote.
void RenderBackupProblems(metrics::Page& page, const BackupFacts& facts,
                          const std::vector<diagnosis::Incident>& incidents,
                          collector::ProblemTextCache& texts);

}  // namespace warden::health
