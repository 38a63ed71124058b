// The verdict as metrics: which members work, the findings, and the figures of the members' pages.
#include <cmath>

#include "exporter/base/text.h"
#include "exporter/collector/render.h"
#include "exporter/metrics/labels.h"

namespace warden::collector {
namespace {

void RenderFigures(metrics::Page& page, const metrics::Label& cluster, const metrics::Label& member,
                   const diagnosis::Figures& figures) {
  const auto add = [&](std::string_view name, std::string_view help, double value) {
    if (!std::isnan(value)) page.Gauge(name, help, value, {cluster, member});
  };
  if (!figures.read) return;
  add("member_metrics_timestamp_seconds",
      "Time at which the metrics page of the member was last read.", ToUnixSeconds(*figures.read));
  add("member_wal_fsync_seconds",
      "Mean duration of a sync of the write-ahead log between the last readings of the member's "
      "metrics page. Absent while the member finishes no sync.",
      figures.sync_seconds);
  add("member_backend_commit_seconds",
      "Mean duration of a commit to the database between the last readings of the member's "
      "metrics page. Absent while the member finishes no commit.",
      figures.commit_seconds);
  add("member_start_time_seconds",
      "Time at which the process of the member began, from its metrics page.", figures.started);
  add("member_watchers", "Number of watchers at the member, from its metrics page.",
      figures.watchers);
  add("member_leases",
      "Leases that the member has granted and not revoked since its start, from its metrics page.",
      std::isnan(figures.leases) ? figures.leases : std::fmax(figures.leases, 0));
  add("member_compact_revision",
      "Revision up to which the member has compacted its history, from its metrics page. 0: never.",
      figures.compact_revision);
}

}  // namespace

void RenderFindings(metrics::Page& page, const Subject& subject) {
  const metrics::Label cluster{metrics::kClusterLabel, subject.cluster};
  for (const diagnosis::MemberVerdict& each : subject.verdict.members) {
    if (!each.listed) continue;
    const metrics::Label member{metrics::kMemberLabel, FormatId(each.id)};
    page.Gauge("member_working",
               "1 if a read went through the member in this scrape: linearizable for a voter, "
               "serializable for a learner. 0 if it failed or could not be made.",
               each.works() ? 1 : 0, {cluster, member});
    page.Gauge(
        "member_failing",
        "1 if the member answers, but no read goes through it. etcdwarden_finding has the cause.",
        each.state == diagnosis::MemberState::kFails ? 1 : 0, {cluster, member});
    RenderFigures(page, cluster, member, each.figures);
  }
  for (const Finding& finding : subject.verdict.findings) {
    page.Gauge("finding",
               "Always 1 for each finding of the diagnosis. level is critical, warning, note, or "
               "unknown for a check that could not be made. alert is the alert that reports it.",
               1,
               {cluster,
                {metrics::kMemberLabel, finding.member_id == 0 ? "" : FormatId(finding.member_id)},
                {"member", finding.member},
                {"cause", std::string(CauseName(finding.cause))},
                {"level", std::string(diagnosis::LevelName(finding.severity))},
                {"peer", finding.peer},
                {"alert", finding.alert}});
  }
}

}  // namespace warden::collector
