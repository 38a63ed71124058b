#include "exporter/health/backup_problems.h"

#include <algorithm>
#include <array>

#include "exporter/base/alert_names.h"
#include "exporter/collector/problems.h"
#include "exporter/disk/policy.h"
#include "exporter/health/assess.h"

namespace warden::health {
namespace {

// One replica is enough to raise these. The other backup alerts compare the replicas' metrics, or
// have a threshold that users can change in the rule.
constexpr auto kReportedBackupAlerts = std::to_array<std::string_view>(
    {alerts::kArchiveDamaged, alerts::kArchiveQuarantined, alerts::kBackupCopyFailing,
     alerts::kBackupDamaged, alerts::kBackupQuarantined, alerts::kRestoreDrillFailed});

// The rules detect these themselves, and only quote the finding. It is exported even while its own
// alert is suppressed, because EtcdBackupTooOld, for example, quotes the last failure.
constexpr auto kQuotedBackupFindings =
    std::to_array<std::string_view>({alerts::kArchiveBehind, alerts::kBackupFailing,
                                     alerts::kBackupUnknown, alerts::kDestinationIncomplete});

constexpr std::chrono::hours kDeletionDescribedFor{24};

// A broken destination fails the archive's uploads within seconds, but perhaps no other upload for
// an hour. Both are reported as one problem, so that the destination raises one alert throughout.
void MergeUploadFailures(Findings& findings) {
  for (Finding& finding : findings) {
    const auto is_same_destination = [&](const Finding& other) {
      return other.alert == alerts::kBackupCopyFailing && other.destination == finding.destination;
    };
    if (finding.alert == alerts::kArchiveCopyFailing &&
        std::ranges::none_of(findings, is_same_destination)) {
      finding.alert = alerts::kBackupCopyFailing;
    }
  }
}

void RenderDeletionTexts(metrics::Page& page, const BackupFacts& facts,
                         collector::ProblemTextCache& texts) {
  if (!facts.archive) return;
  const WallTime now = facts.catalogue.now;
  for (const archive::MassDeletion& deletion : facts.archive->standing.mass_deletions) {
    if (now - deletion.time > kDeletionDescribedFor) continue;
    collector::RenderProblemText(page, facts.catalogue.cluster,
                                 {.alert = alerts::kMassDeletion, .incident = deletion.incident},
                                 {.reason = deletion.keys}, &texts, now);
  }
}

}  // namespace

void RenderBackupProblems(metrics::Page& page, const BackupFacts& facts,
                          const std::vector<diagnosis::Incident>& incidents,
                          collector::ProblemTextCache& texts) {
  const backup::Subject& catalog = facts.catalogue;
  Cluster assessed;
  AddBackups(assessed, facts);
  MergeUploadFailures(assessed.findings);

  const auto is_found = [&](std::string_view alert) {
    return std::ranges::count(assessed.findings, alert, &Finding::alert) > 0;
  };
  diagnosis::AlertNames causes = diagnosis::ListRecentAlerts(incidents, catalog.now);
  for (const std::string_view alert : {alerts::kBackupMissing, alerts::kBackupUnknown}) {
    if (is_found(alert)) causes.insert(alert);
  }
  // A disk that is merely low explains no failure.
  if (catalog.space &&
      disk::Assess(backup::BudgetOf(catalog), *catalog.space) == disk::Level::kFull) {
    causes.insert(alerts::kBackupStoreLow);
  }
  diagnosis::AlertNames suppressed = diagnosis::ListConsequences(causes);
  // The rule counts an attempt without a backup as failed, even if the backup was lost afterwards.
  const bool has_succeeded =
      std::ranges::count(catalog.jobs, backup::JobState::kSucceeded, &backup::Job::state) > 0;
  if (has_succeeded && is_found(alerts::kBackupMissing) && !is_found(alerts::kBackupFailing))
    suppressed.insert(alerts::kBackupFailing);
  collector::RenderSuppressed(page, catalog.cluster, suppressed);

  for (const Finding& finding : assessed.findings) {
    const bool is_reported = std::ranges::count(kReportedBackupAlerts, finding.alert) > 0;
    if (!is_reported && std::ranges::count(kQuotedBackupFindings, finding.alert) == 0) continue;
    // Damage shows only after the archive has been checked.
    const collector::Problem problem{.alert = finding.alert,
                                     .destination = finding.destination,
                                     .needs_history = finding.alert == alerts::kArchiveDamaged};
    if (is_reported && !suppressed.contains(finding.alert))
      collector::RenderProblem(page, catalog.cluster, problem);
    collector::RenderProblemText(page, catalog.cluster, problem, {.finding = finding.found + "."},
                                 &texts, catalog.now);
  }
  RenderDeletionTexts(page, facts, texts);
}

}  // namespace warden::health
