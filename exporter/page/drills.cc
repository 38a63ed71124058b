// The drills view: the last and the next drill, and the reports of recent ones.

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/page/sections.h"

namespace warden::page {
namespace {

Html ListDrillSteps(const drill::DrillReceipt& drill) {
  Html steps;
  for (const Finding& step : drill.steps) {
    const Html mark =
        step.severity == Severity::kOk ? Mark("ok", "passed") : SeverityMark(step.severity);
    steps += Tag("div", Tag("dt", Tag("span", step.subject) + " " + mark) + Tag("dd", step.found));
  }
  return steps.empty() ? Html() : Tag("dl", {{"class", "checks"}}, steps);
}

ListRow DrillRow(const Cluster& cluster, const drill::DrillReceipt& drill, WallTime now) {
  const std::string source = drill.destination.empty() ? "local storage" : drill.Source();
  const std::string took = drill.restore_duration ? Elapsed(*drill.restore_duration) : "";
  Html facts = Fact("Backup", BackupLink(cluster, drill.backup_id)) +
               Fact("Finished", Absolute(drill.finished)) + Fact("Source", source);
  if (!drill.etcd_version.empty()) facts += Fact("etcd version", drill.etcd_version);
  ListRow row{.id = "drill-" + cluster.name + "-" + drill.id,
              .cells = {Tag("b", RelativeTime(drill.finished, now)), DrillMark(drill), took, source,
                        drill.backup_id},
              .details = FactList(facts) + ListDrillSteps(drill)};
  if (drill.offline) row.remark = "no etcd was started";
  if (drill.failed()) row.remark = "failed in step " + drill.failed_step + ": " + drill.error;
  for (const std::string& note : drill.notes) row.details += Hint(note);
  return row;
}

Html DescribeNextDrill(const Backups& backups, WallTime now) {
  if (backups.drill_plan && backups.drill_plan->running) return Mark("busy", "running");
  if (!backups.drill_plan || !backups.drill_plan->next_run) return "not scheduled";
  return RelativeTime(*backups.drill_plan->next_run, now);
}

}  // namespace

Html DrillsSummary(const Cluster& cluster, const Reader& reader) {
  const Backups& backups = *cluster.backups;
  if (!backups.drills_unreadable.empty()) return "cannot be read: " + backups.drills_unreadable;
  const drill::DrillReceipt* last = backups.LastDrill();
  if (last == nullptr) return "none yet";
  return DrillMark(*last) + " " + RelativeTime(last->finished, reader.now);
}

Html DrillsView(const Cluster& cluster, const Reader& reader) {
  const Backups& backups = *cluster.backups;
  Html html = Panel(Tag("h2", "Summary"),
                    FactList(Fact("Last drill", DrillsSummary(cluster, reader)) +
                             Fact("Next drill", DescribeNextDrill(backups, reader.now))) +
                        Hint("A drill is a restore test. It starts a temporary etcd from a backup "
                             "and checks its data, without touching the cluster. To run one now:") +
                        CommandBlock({"drill"}, cluster));
  if (backups.drills.empty()) return html;
  std::vector<ListRow> rows;
  rows.reserve(backups.drills.size());
  for (const drill::DrillReceipt& drill : backups.drills)
    rows.push_back(DrillRow(cluster, drill, reader.now));
  const std::vector<ListColumn> columns = {
      {"Finished"}, {"Result"}, {"Restore"}, {"Source", true}, {"Backup", true}};
  const std::string json = "api/v1/drills?cluster=" + EscapeQuery(cluster.name);
  return html + Panel(Tag("h2", "Recent drills") + Tag("a", {{"href", json}}, "JSON"),
                      ExpandableList("drills", cluster, columns, rows));
}

}  // namespace warden::page
