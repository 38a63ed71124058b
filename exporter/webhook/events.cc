#include "exporter/webhook/events.h"

#include <string>

#include "exporter/metrics/labels.h"

namespace warden::webhook {
namespace {

constexpr metrics::EventFamily kRequests{
    "etcdwarden_webhook_requests_total",
    "Number of requests to the webhook receiver, by HTTP status code."};
constexpr metrics::EventFamily kAlerts{"etcdwarden_webhook_alerts_total",
                                       "Number of alerts that Alertmanager delivered, by status."};
constexpr metrics::EventFamily kDecisions{
    "etcdwarden_webhook_decisions_total",
    "Number of received alerts, by decision. etcd_cluster is empty if the alert names "
    "no configured cluster."};
constexpr metrics::EventFamily kLastHeartbeat{
    "etcdwarden_webhook_last_heartbeat_timestamp_seconds",
    "Time at which the alert Watchdog, which always fires, last arrived from "
    "Alertmanager. 0 if it has not arrived since the start."};

}  // namespace

void DeclareAlertEvents(metrics::Instruments& instruments) {
  instruments.Set(kLastHeartbeat, 0);
  instruments.Count(kAlerts, {{"status", "firing"}}, 0);
  instruments.Count(kAlerts, {{"status", "resolved"}}, 0);
  DeclareDecisions(instruments, "");
}

void DeclareDecisions(metrics::Instruments& instruments, std::string_view cluster) {
  for (const std::string_view decision : kDecisionNames) {
    // Alerts that were left out of a notification belong to no cluster.
    if (!cluster.empty() && decision == DecisionName(Decision::kTruncated)) continue;
    instruments.Count(kDecisions, {{metrics::kClusterLabel, cluster}, {"decision", decision}}, 0);
  }
}

void CountAnswer(metrics::Instruments& instruments, int http_code) {
  instruments.Count(kRequests, {{"code", std::to_string(http_code)}});
}

void CountAlert(metrics::Instruments& instruments, bool firing) {
  instruments.Count(kAlerts, {{"status", firing ? "firing" : "resolved"}});
}

void CountDecision(metrics::Instruments& instruments, std::string_view cluster, Decision decision) {
  if (!instruments.IsDeclared(cluster)) cluster = "";
  instruments.Count(kDecisions,
                    {{metrics::kClusterLabel, cluster}, {"decision", DecisionName(decision)}});
}

void SetLastHeartbeat(metrics::Instruments& instruments, WallTime time) {
  instruments.Set(kLastHeartbeat, ToUnixSeconds(time));
}

}  // namespace warden::webhook
