#include "exporter/doctor/maintenance.h"

namespace warden::doctor {
namespace {

// Prometheus scrapes once a minute by default.
constexpr Seconds kWindowScrapeGapMax{70};
// Each server of a Prometheus HA pair needs one scrape.
constexpr int kWindowScrapes = 2;

Result<MaintenanceReport> QueryMaintenanceReport(const MonitoringCheck& check) {
  WARDEN_ASSIGN_OR_RETURN(const DaemonReport report, check.query_daemon());
  if (!report.maintenance)
    return Status(Code::kUnimplemented, "the daemon runs an older version", "restart it");
  WARDEN_RETURN_IF_ERROR(report.maintenance->read.WithContext("the daemon cannot read it"));
  return *report.maintenance;
}

// Once the daemon is down, only Prometheus can remember that this was planned.
Status AwaitWindowScrapes(const MonitoringCheck& check, const Env& env) {
  env.progress.Step("wait until Prometheus has scraped the window");
  const SteadyTime end = env.clock.Steady() + kWindowScrapes * kWindowScrapeGapMax;
  while (!env.stop.stop_requested()) {
    WARDEN_ASSIGN_OR_RETURN(const MaintenanceReport report, QueryMaintenanceReport(check));
    if (report.exported_until == check.until && report.scrapes >= kWindowScrapes) break;
    if (env.clock.Now() - report.idle_since > kWindowScrapeGapMax || env.clock.Steady() >= end)
      return {Code::kDeadlineExceeded, "Prometheus has not scraped it"};
    Pause(check.pause, env.stop);
  }
  return {};
}

}  // namespace

std::vector<MonitoringWarning> CheckMonitoring(const MonitoringCheck& check, const Env& env) {
  Status announced = QueryMaintenanceReport(check).status();
  if (announced.code() == Code::kNotFound) {
    env.progress.Step("monitoring was not checked, because no daemon was found on this host");
    return {};
  }

  std::vector<MonitoringWarning> warnings;
  if (check.is_member_local) {
    if (check.has_replicas) {
      env.progress.Step("this host also runs etcd-warden; its other instances were not checked");
    } else {
      warnings.push_back({kUnwatched,
                          "this host runs the only known etcd-warden instance; while it is down, "
                          "no backups are taken, and even a total outage does not page until the "
                          "window ends, unless Prometheus scrapes etcd directly"});
    }
    if (announced.ok() && check.until) announced = AwaitWindowScrapes(check, env);
  }
  if (!announced.ok()) {
    const std::string cause = announced.Format(env.progress.printer());
    warnings.push_back({kMayAlert, "alerts may fire despite the window: " + cause});
  }
  return warnings;
}

}  // namespace warden::doctor
