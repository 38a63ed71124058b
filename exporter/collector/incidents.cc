// Exports the recent incidents, and their alerts in the form that older rule files expect.
#include <algorithm>
#include <span>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/collector/render.h"
#include "exporter/metrics/labels.h"

namespace warden::collector {
namespace {

constexpr std::size_t kIncidentsListed = 10;

void RenderIncidentAlert(metrics::Page& page, const metrics::Label& cluster,
                         const diagnosis::Incident& incident, const diagnosis::AlertCandidate& each,
                         bool has_message) {
  diagnosis::AlertMessage message = has_message ? each.message : diagnosis::AlertMessage();
  // Alertmanager can still send an alert that is being held, for example when a silence ends.
  if (has_message && each.has_cleared)
    message.summary += each.is_flapping ? " (cleared, but flapping)" : " (cleared)";
  page.Gauge("incident_alert",
             "Deprecated: use etcdwarden_problem. Rank (1 to 6) of an alert for the incident.",
             each.Rank(),
             {cluster,
              {"incident", incident.id},
              {"alert", each.alert},
              {"severity", each.is_critical ? "critical" : "warning"},
              {"due", each.is_due ? "true" : "false"},
              {metrics::kMemberLabel, each.member_id == 0 ? "" : FormatId(each.member_id)},
              {"member", each.member},
              {"address", each.address},
              {"cause", each.cause},
              {"peer", each.peer},
              {"summary", message.summary},
              {"evidence", message.evidence},
              {"effect", message.effect},
              {"first_step", message.first_step}});
}

// Ignores members that are down, because their incident explains the missing metrics.
bool AreMemberMetricsComplete(const diagnosis::Verdict& verdict) {
  return std::ranges::none_of(verdict.members, [](const diagnosis::MemberVerdict& member) {
    const bool is_unqueried = member.is_hidden || member.state == diagnosis::MemberState::kUnknown;
    return member.listed && (member.works() || is_unqueried) && !member.figures.is_current;
  });
}

}  // namespace

void RenderIncidents(metrics::Page& page, const Subject& subject) {
  const metrics::Label cluster{metrics::kClusterLabel, subject.cluster};
  const auto open = std::ranges::count_if(
      subject.incidents, [](const diagnosis::Incident& each) { return !each.ended; });
  page.Gauge("incidents_open", "Number of ongoing incidents.", static_cast<double>(open),
             {cluster});
  page.Gauge("cluster_member_metrics_complete",
             "1 if etcd-warden can read the metrics of every healthy member. Its diagnosis then "
             "replaces the rules on native etcd metrics.",
             AreMemberMetricsComplete(subject.verdict) ? 1 : 0, {cluster});
  std::size_t newer = subject.incidents.size();
  for (const diagnosis::Incident& incident : subject.incidents) {
    for (const diagnosis::AlertCandidate& each : incident.alerts)
      RenderIncidentAlert(page, cluster, incident, each, subject.has_message_labels);
    if (--newer >= kIncidentsListed && incident.ended) continue;
    page.Gauge("incident_began_timestamp_seconds",
               "Start time of a recent incident. summary is its most severe finding.",
               ToUnixSeconds(incident.began),
               {cluster,
                {"incident", incident.id},
                {"severity", std::string(diagnosis::LevelName(incident.worst.severity))},
                {"began", Absolute(incident.began)},
                {"summary", subject.has_message_labels ? incident.worst.found : ""}});
    if (!incident.ended) continue;
    page.Gauge("incident_ended_timestamp_seconds",
               "End time of the incident. Absent while it is ongoing.",
               ToUnixSeconds(*incident.ended), {cluster, {"incident", incident.id}});
  }
}

}  // namespace warden::collector
