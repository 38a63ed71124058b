#include "exporter/health/backup_problems.h"

#include <algorithm>
#include <array>

#include "exporter/collector/problems.h"
#include "exporter/disk/policy.h"
#include "exporter/health/assess.h"

namespace warden::health {
namespace {

// One replica is enough to raise these. The other backup alerts compare the replicas' metrics, or
// have a threshold that users can change in the rule.
constexpr auto kReportedBackupAlerts = std::to_array<std::string_view>(
    {"EtcdArchiveDamaged", "EtcdArchiveQuarantined", "EtcdBackupCopyFailing", "EtcdBackupDamaged",
     "EtcdBackupQuarantined", "EtcdRestoreDrillFailed"});

}  // namespace

void RenderBackupProblems(metrics::Page& page, const BackupFacts& facts,
                          const std::vector<diagnosis::Incident>& incidents) {
  const backup::Subject& catalogue = facts.catalogue;
  Cluster assessed;
  AddBackups(assessed, facts);

  diagnosis::AlertNames causes = diagnosis::ListRecentAlerts(incidents, catalogue.now);
  for (const std::string_view alert : {"EtcdBackupMissing", "EtcdBackupUnknown"}) {
    const auto is_found = [&](const Finding& each) { return each.alert == alert; };
    if (std::ranges::any_of(assessed.findings, is_found)) causes.insert(alert);
  }
  // A disk that is merely low explains no failure.
  if (catalogue.space &&
      disk::Assess(backup::BudgetOf(catalogue), *catalogue.space) == disk::Level::kFull) {
    causes.insert("EtcdBackupStoreLow");
  }
  const diagnosis::AlertNames suppressed = diagnosis::ListConsequences(causes);
  collector::RenderSuppressed(page, catalogue.cluster, suppressed);

  for (const Finding& finding : assessed.findings) {
    const bool is_reported = std::ranges::count(kReportedBackupAlerts, finding.alert) > 0;
    if (!is_reported || suppressed.contains(finding.alert)) continue;
    // Damage shows only after the archive has been checked.
    collector::RenderProblem(page, catalogue.cluster,
                             {.alert = finding.alert,
                              .destination = finding.destination,
                              .needs_history = finding.alert == "EtcdArchiveDamaged"});
  }
}

}  // namespace warden::health
