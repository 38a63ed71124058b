// Exports the verdict: each member's state, the findings, and key values from the members' metrics.
#include <cmath>

#include "exporter/base/text.h"
#include "exporter/collector/render.h"
#include "exporter/metrics/labels.h"

namespace warden::collector {
namespace {

void RenderMetricsSummary(metrics::Page& page, const metrics::Label& cluster,
                          const metrics::Label& member, const diagnosis::MetricsSummary& figures) {
  const auto add = [&](std::string_view name, std::string_view help, double value) {
    if (!std::isnan(value)) page.Gauge(name, help, value, {cluster, member});
  };
  if (!figures.read) return;
  add("member_metrics_timestamp_seconds", "When the member's metrics endpoint was last read.",
      ToUnixSeconds(*figures.read));
  add("member_wal_fsync_seconds", "Mean latency of recent WAL fsyncs. Absent if none completed.",
      figures.sync_seconds);
  add("member_backend_commit_seconds",
      "Mean latency of recent backend commits. Absent if none completed.", figures.commit_seconds);
  add("member_start_time_seconds", "Start time of the etcd process.", figures.started);
  add("member_watchers", "Number of watchers on the member.", figures.watchers);
  add("member_leases", "Leases granted minus leases revoked since the member started.",
      std::isnan(figures.leases) ? figures.leases : std::fmax(figures.leases, 0));
  add("member_compact_revision", "Revision of the last compaction, or 0 if there has been none.",
      figures.compact_revision);
}

}  // namespace

void RenderFindings(metrics::Page& page, const Subject& subject) {
  const metrics::Label cluster{metrics::kClusterLabel, subject.cluster};
  for (const diagnosis::MemberVerdict& each : subject.verdict.members) {
    if (!each.listed) continue;
    const metrics::Label member{metrics::kMemberLabel, FormatId(each.id)};
    page.Gauge("member_working",
               "1 if the member served a read (linearizable, or serializable for a learner). 0 if "
               "it failed or was not attempted.",
               each.works() ? 1 : 0, {cluster, member});
    page.Gauge("member_failing", "1 if the member responds but cannot serve reads.",
               each.state == diagnosis::MemberState::kFails ? 1 : 0, {cluster, member});
    RenderMetricsSummary(page, cluster, member, each.figures);
  }
  for (const Finding& finding : subject.verdict.findings) {
    page.Gauge("finding",
               "1 for each current finding, labelled with its cause and the alert that reports it.",
               1,
               {cluster,
                {metrics::kMemberLabel, finding.member_id == 0 ? "" : FormatId(finding.member_id)},
                {"member", finding.member},
                {"cause", std::string(diagnosis::CauseName(finding.cause))},
                {"level", std::string(diagnosis::LevelName(finding.severity))},
                {"peer", finding.peer},
                {"alert", finding.alert}});
  }
}

}  // namespace warden::collector
