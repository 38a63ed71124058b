#include "exporter/health/recovery_report.h"

#include <algorithm>
#include <memory>

#include "exporter/base/act_as_owner.h"
#include "exporter/base/alert_names.h"
#include "exporter/base/env.h"
#include "exporter/health/overview.h"
#include "exporter/offsite/share.h"

namespace warden::health {
namespace {

// Reading the archive alone may take ten seconds.
constexpr Seconds kReportTimeout{30};

Result<BackupFacts> ReadBackupFacts(const config::ClusterConfig& cluster) {
  const Files::Path& directory = cluster.backup.value().directory;
  WARDEN_RETURN_IF_ERROR(offsite::PingShare(directory));
  WARDEN_ASSIGN_OR_RETURN(const ActAsOwner acting, ActAsOwner::Of(directory));
  const auto facts = std::make_shared<BackupFacts>();
  const auto read = [facts, cluster] {
    const SystemClock clock;
    collector::CertificateFiles certificates(cluster.tls);
    const auto log = MakeStderrLogger(LogLevel::kError, LogFormat::kLogfmt);
    const Sources sources{.config = cluster,
                          .files = MachineFiles(),
                          .clock = clock,
                          .log = *log,
                          .certificates = certificates};
    *facts = GatherBackups(sources, ReadDisk(sources));
    return Status();
  };
  WARDEN_RETURN_IF_ERROR(offsite::AccessShare(
      directory, read, {.at = SystemClock().Steady() + kReportTimeout, .stop = {}}));
  return *facts;
}

RecoveryReport ReportUnreadable(const Status& error) {
  const std::string text = "the backup directory cannot be read: " + error.cause();
  RecoveryReport report{Recoverability::Uniform({.text = text, .next_step = error.remedy()})};
  if (error.Is(kAccessDenied)) return report;
  report.recovery.checks.fill({.text = "its records are in the backup directory"});
  report.recovery[CheckId::kData] = {.state = CheckState::kFailed,
                                     .text = text,
                                     .next_step = "check that its disk is mounted and responds",
                                     .alert = alerts::kBackupUnknown,
                                     .severity = Severity::kError};
  return report;
}

}  // namespace

RecoveryReport ReadRecoveryReport(const config::ClusterConfig& cluster,
                                  const diagnosis::Verdict& verdict, DaemonState daemon) {
  const Result<BackupFacts> facts = ReadBackupFacts(cluster);
  if (!facts.ok()) return ReportUnreadable(facts.error());
  RecoveryReport report{AssessRecovery({.config = cluster.backup.value(),
                                        .backups = *facts,
                                        .verdict = &verdict,
                                        .daemon = daemon})};
  for (const Finding& each : CheckNewest(*facts, cluster.name)) {
    // Findings without an alert are only descriptions, which the checklist already shows.
    const bool is_problem = !each.alert.empty() || each.severity == Severity::kUnknown;
    if (is_problem &&
        std::ranges::count(report.recovery.checks, each.found, &RecoveryCheck::text) == 0)
      report.others.push_back(each);
  }
  return report;
}

}  // namespace warden::health
