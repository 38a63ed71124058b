#include "exporter/doctor/daemon.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "exporter/backup/catalogue.h"
#include "exporter/base/deployment.h"
#include "exporter/base/number.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/health/thresholds.h"
#include "exporter/http/listen.h"
#include "exporter/http/self_check.h"

namespace warden::doctor {
namespace {

constexpr Seconds kKnock{2};
// The operator can take two minutes to reconfigure Prometheus.
constexpr Seconds kPodScrapeGapMax{180};
constexpr const char* kHeartbeatMetric = "etcdwarden_webhook_last_heartbeat_timestamp_seconds";

// The samples of one metric, added up by the value of the label; by "" without one.
std::map<std::string, double> SumBy(std::string_view metrics, std::string_view name,
                                    std::string_view label) {
  std::map<std::string, double> sums;
  const std::string key = std::string(label) + "=\"";
  for (const std::string_view line : Split(metrics, '\n')) {
    if (!line.starts_with(name)) continue;
    const std::string_view rest = line.substr(name.size());
    if (!rest.starts_with('{') && !rest.starts_with(' ')) continue;
    std::string value;
    if (const std::size_t at = label.empty() ? rest.npos : rest.find(key); at != rest.npos) {
      const std::string_view text = rest.substr(at + key.size());
      value = text.substr(0, text.find('"'));
    }
    sums[value] += ParseNumber<double>(rest.substr(rest.rfind(' ') + 1)).value_or(0);
  }
  return sums;
}

WallTime TimeOf(std::string_view metrics, std::string_view name) {
  const double seconds = SumBy(metrics, name, "")[""];
  if (!(seconds > 0 && seconds < ToSeconds(kUnixSecondsMax))) return {};
  return WallTime(Seconds(static_cast<std::int64_t>(seconds)));
}

// "2 with 401, 1 with 400"
std::string Tell(const std::map<std::string, double>& counts, std::string_view joint) {
  std::vector<std::string> parts;
  parts.reserve(counts.size());
  for (const auto& [what, count] : counts) {
    parts.push_back(std::to_string(static_cast<std::int64_t>(count)) + std::string(joint) + what);
  }
  return Join(parts, ", ");
}

Finding CheckToken(const config::Config& config) {
  if (!config.webhook) {
    return {.severity = Severity::kNote,
            .subject = "webhook",
            .found = "alerts do not trigger backups",
            .advice = RunsInChartPod()
                          ? "set the webhook.tokenSecret chart value"
                          : "add `webhook: {bearer_token_file: token}` to the configuration"};
  }
  const Status token = config.webhook->bearer_token.Read().status();
  if (token.ok()) return {.subject = "webhook", .found = "Alertmanager can request backups"};
  return {.severity = Severity::kError,
          .subject = "webhook",
          .found = token.message(),
          .advice = "write the token that Alertmanager sends into this file"};
}

Status CheckHttpListener(const std::string& listen_address, const Env& env) {
  WARDEN_ASSIGN_OR_RETURN(const auto address, http::ParseListenAddress(listen_address));
  return http::CheckAnswers(env.resolver, listen_address, address.port, env.After(kKnock));
}

// A daemon of an earlier version, or in a container, has no socket here but holds this lock.
bool HoldsBackupLock(const config::Config& config, Files& files) {
  return std::ranges::any_of(config.clusters, [&](const config::ClusterConfig& each) {
    return each.backup && files.IsLocked(each.backup->directory / backup::kLockName)
                              .IgnoreError("the warning stays")
                              .value_or(false);
  });
}

Finding CheckDaemonRuns(const config::Config& config, const DaemonSetup& daemon, const Env& env) {
  const std::string& address = daemon.access.listen_address;
  const Status asked = daemon.report.status();
  const Status listens = address.empty() ? asked : CheckHttpListener(address, env);
  if (asked.ok() && listens.ok()) return {.subject = "daemon", .found = "listening on " + address};

  const bool hangs = asked.code() == Code::kDeadlineExceeded;
  // Without an address, only a missing socket is evidence. A closed port is evidence for any user.
  const bool is_absent = address.empty() ? asked.code() == Code::kNotFound : !listens.ok();
  const bool is_stopped = !asked.ok() && is_absent && !HoldsBackupLock(config, env.files);
  if (!asked.ok() && !hangs && !is_stopped) {
    // An open port proves nothing: it can belong to a daemon with another configuration.
    return {.severity = Severity::kNotChecked,
            .subject = "daemon",
            .found = "cannot check the daemon or alert delivery, because " + asked.cause(),
            .advice = asked.remedy()};
  }
  const Status& failure = hangs ? asked : listens;
  Finding check{
      .severity = daemon.should_run ? Severity::kWarning : Severity::kNote,
      .subject = "daemon",
      .found = fmt::format("the daemon is not responding on this host ({})", failure.message())};
  if (failure.code() == Code::kDeadlineExceeded) {
    check.advice = "restart the daemon, which appears to be hung";
  } else if (is_stopped && RunsInChartPod()) {
    check.advice = "read the pod's log with `kubectl logs`";
  } else if (is_stopped) {
    check.advice = Remedy("start the daemon with `systemctl start etcd-warden` or ", {"serve"});
  }
  return check;
}

}  // namespace

Finding JudgeWebhook(std::string_view metrics, WallTime now) {
  Finding check{.subject = "webhook"};
  std::map<std::string, double> refused =
      SumBy(metrics, "etcdwarden_webhook_requests_total", "code");
  std::erase_if(refused,
                [](const auto& each) { return each.first.starts_with('2') || each.second == 0; });
  std::map<std::string, double> dropped =
      SumBy(metrics, "etcdwarden_webhook_decisions_total", "decision");
  std::erase_if(dropped, [](const auto& each) {
    const bool is_drop =
        each.first == "rejected" || each.first == "capped" || each.first == "truncated";
    return !is_drop || each.second == 0;
  });
  std::vector<std::string> found;
  std::vector<std::string> alerts;
  if (!refused.empty()) {
    found.push_back("notifications rejected since startup: " + Tell(refused, " with "));
    alerts.emplace_back("EtcdWardenWebhookRejecting");
  }
  if (!dropped.empty()) {
    found.push_back("alerts dropped since startup: " + Tell(dropped, " "));
    alerts.emplace_back("EtcdWardenAlertsDropped");
  }
  const WallTime heartbeat = TimeOf(metrics, kHeartbeatMetric);
  const bool never = heartbeat == WallTime();
  const WallTime since = never ? TimeOf(metrics, "process_start_time_seconds") : heartbeat;
  if (now - since > health::kHeartbeatMax) {
    found.push_back(
        never ? "no heartbeat from Alertmanager since the daemon started " + Relative(since, now)
              : "the last heartbeat arrived from Alertmanager " + Relative(heartbeat, now));
    alerts.emplace_back("EtcdWardenHeartbeatMissing");
  }
  if (!found.empty()) {
    check.severity = Severity::kWarning;
    check.found = Join(found, "; ");
    check.advice = "check the daemon's log and the runbook for " + Join(alerts, ", ");
  } else if (never) {
    check.severity = Severity::kNotChecked;
    check.found = "no heartbeat has arrived from Alertmanager yet, so alerts may not be delivered";
    check.advice =
        Remedy("to connect Prometheus and Alertmanager, see ", {"help", {"getting-started"}});
  } else {
    check.found =
        "Alertmanager can request backups; the last heartbeat arrived " + Relative(heartbeat, now);
  }
  return check;
}

Finding JudgePodScrapes(const DaemonReport& report, WallTime now) {
  double served = 0;
  for (const std::string_view line : Split(report.own_metrics, '\n')) {
    if (line.find("code=\"200\"") == std::string_view::npos) continue;
    auto requests = SumBy(line, "etcdwarden_exporter_http_requests_total", "handler");
    served += requests["/metrics"] + requests["/probe"];
  }
  const WallTime since =
      report.idle_since.value_or(TimeOf(report.own_metrics, "process_start_time_seconds"));
  const bool is_overdue = now - since > kPodScrapeGapMax;
  Finding check{.subject = "scrapes",
                .found = (served > 0 ? "this pod was last scraped "
                                     : "nothing has scraped this pod since it started ") +
                         Relative(since, now)};
  if (served > 0 && !is_overdue) return check;
  check.severity = is_overdue ? Severity::kWarning : Severity::kNotChecked;
  check.advice =
      "alerts need scrapes. Check the serviceMonitor.enabled and monitoring.basicAuth chart "
      "values, and that monitoring.labels matches the Prometheus serviceMonitorSelector";
  return check;
}

Finding JudgePodWebhook(std::string_view metrics, bool has_replicas, WallTime now) {
  Finding check = JudgeWebhook(metrics, now);
  const WallTime heartbeat = TimeOf(metrics, kHeartbeatMetric);
  if (now - heartbeat <= health::kHeartbeatMax) return check;
  // At that time no heartbeat was overdue, so any warning is about rejected alerts.
  if (JudgeWebhook(metrics, heartbeat).severity >= Severity::kWarning) return check;

  check.advice =
      "check the alertmanagerConfig.enabled, prometheusRule.enabled and monitoring.labels chart "
      "values";
  if (check.severity == Severity::kNotChecked) check.found = "no heartbeat has arrived yet";
  if (has_replicas) {
    check.severity = Severity::kNotChecked;
    check.advice = Remedy("Alertmanager sends it to only one replica. If no pod receives it, ")
                       .Then(check.advice);
  }
  return check;
}

Findings CheckConfigIsLoaded(const config::ValidConfig& config, const DaemonSetup& daemon) {
  if (!daemon.report.ok()) return {};
  const std::string& loaded = daemon.report->config_digest;  // earlier versions send none
  if (loaded.empty() || loaded == ConfigDigest(config)) return {};
  return {{.severity = Severity::kWarning,
           .subject = "reload",
           .found = "the configuration file has changed, but the daemon uses the old settings",
           .advice =
               RunsInChartPod()
                   ? "restart the pods with `kubectl rollout restart`"
                   : "run `sudo systemctl reload etcd-warden` or send SIGHUP, then check its log"}};
}

Findings ExamineDaemon(const config::Config& config, const DaemonSetup& daemon, const Env& env) {
  Finding webhook = CheckToken(config);
  if (daemon.report.ok() && webhook.severity == Severity::kOk) {
    const std::string& metrics = daemon.report->own_metrics;
    const bool has_replicas = std::ranges::any_of(
        config.clusters, [](const auto& each) { return each.backup && each.backup->lock; });
    webhook = RunsInChartPod() ? JudgePodWebhook(metrics, has_replicas, env.clock.Now())
                               : JudgeWebhook(metrics, env.clock.Now());
  }
  Findings checks = CheckAccess(config, daemon.access);
  if (daemon.report.ok() && RunsInChartPod())
    checks.push_back(JudgePodScrapes(*daemon.report, env.clock.Now()));
  checks.push_back(std::move(webhook));
  checks.push_back(CheckDaemonRuns(config, daemon, env));
  return checks;
}

}  // namespace warden::doctor
