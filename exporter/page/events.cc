#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/page/sections.h"

namespace warden::page {
namespace {

using backup::Job;
using backup::JobState;

Html MarkOf(JobState state) {
  const std::string_view name = backup::JobStateName(state);
  switch (state) {
    case JobState::kFailed:
      return Mark("bad", name);
    case JobState::kSucceeded:
      return Mark("ok", name);
    case JobState::kQueued:
    case JobState::kRunning:
      return Mark("busy", name);
    case JobState::kSkipped:
      break;
  }
  return Mark("note", name);
}

// One line. A failure is a remark instead, which is never cut off.
std::string OutcomeOf(const Job& job, WallTime now) {
  if (job.state == JobState::kQueued) return "waiting to start";
  if (job.is_freeing_space()) {
    return "reclaiming space" + (job.notes.empty() ? "" : ": " + job.notes.back());
  }
  if (job.state == JobState::kRunning) {
    return job.started ? "started " + Relative(*job.started, now) : "just started";
  }
  if (!job.error.empty()) return "";
  if (job.backup_ids.empty()) return job.notes.empty() ? "" : job.notes.back();
  std::string text = "backup " + Join(job.backup_ids, ", ");
  if (job.freed_bytes) text += "; freed " + FormatBytes(*job.freed_bytes) + " in the databases";
  return text;
}

ListRow JobRow(const Cluster& cluster, const Job& job, WallTime now) {
  const std::string took = job.started && job.finished ? Elapsed(*job.finished - *job.started) : "";
  const std::string trigger = TriggerLabel(job.trigger.Describe());
  const std::string outcome = OutcomeOf(job, now);
  Html facts =
      Fact("ID", Tag("a", {{"href", "api/v1/jobs/" + EscapeQuery(job.id)}}, Tag("code", job.id))) +
      Fact("Requested", Absolute(job.created)) + Fact("Trigger", trigger);
  for (const std::string& id : job.backup_ids) facts += Fact("Backup", BackupLink(cluster, id));
  const bool is_only_a_backup = job.ended() && !job.backup_ids.empty() && !job.freed_bytes;
  if (!outcome.empty() && !is_only_a_backup) facts += Fact("Result", outcome);
  ListRow row{.id = "job-" + cluster.name + "-" + job.id,
              .cells = {Tag("b", RelativeTime(job.created, now)), MarkOf(job.state), took, trigger,
                        outcome},
              .details = FactList(facts)};
  if (!job.error.empty()) row.remark = (job.stage.empty() ? "" : job.stage + " step: ") + job.error;
  for (const std::string& note : job.notes) row.details += Hint(note);
  return row;
}

Html DecisionMark(const ReceivedAlert& alert) {
  if (alert.decision == "accepted") return Mark("ok", alert.decision);
  if (alert.decision == "rejected" || alert.decision == "capped") {
    return Mark("bad", alert.decision);
  }
  return Mark("note", alert.decision);
}

}  // namespace

Html JobsSummary(const Cluster& cluster, const Reader& reader) {
  if (cluster.backups->jobs.empty()) return "none yet";
  const Job& last = cluster.backups->jobs.front();
  return MarkOf(last.state) + " " + RelativeTime(last.created, reader.now);
}

Html JobsView(const Cluster& cluster, const Reader& reader) {
  std::vector<ListRow> rows;
  for (const Job& job : cluster.backups->jobs) rows.push_back(JobRow(cluster, job, reader.now));
  const std::vector<ListColumn> columns = {
      {"Requested"}, {"State"}, {"Duration"}, {"Trigger", true}, {"Result", true}};
  return Panel(Tag("h2", "Recent jobs") + Tag("a", {{"href", "api/v1/jobs"}}, "JSON"),
               rows.empty() ? Hint("No job has run yet. A schedule, an alert or a user starts one.")
                            : ExpandableList("jobs", cluster, columns, rows));
}

Html AlertsPart(const Model& model, WallTime now) {
  if (!model.has_webhook) return {};
  const Html heading = Tag("h2", {{"id", "heading-alerts"}}, "Alerts received");
  Html content;
  if (model.alerts.empty()) {
    content =
        Tag("p", {{"class", "hint"}}, "Alertmanager has sent no alerts since etcd-warden started.");
  } else {
    const Table table{.id = "alerts",
                      .caption = "The last " + Count(model.alerts.size(), "alert") +
                                 " from Alertmanager since etcd-warden started",
                      .columns = {{"Received"},
                                  {"Alert"},
                                  {"Cluster"},
                                  {"Decision"},
                                  {"Reason", Column::Kind::kLong},
                                  {"Job"}}};
    Html rows;
    for (const ReceivedAlert& alert : model.alerts) {
      const Html job =
          alert.job.empty()
              ? Html("none")
              : Tag("a", {{"href", "api/v1/jobs/" + EscapeQuery(alert.job)}}, alert.job);
      rows +=
          Tag("tr", {{"role", "row"}},
              HeadCell(FullTime(alert.at, now)) +
                  Cell(table.columns[1], alert.alertname + (alert.firing ? "" : " (resolved)")) +
                  Cell(table.columns[2], alert.cluster.empty() ? "none" : alert.cluster) +
                  Cell(table.columns[3], DecisionMark(alert)) +
                  Cell(table.columns[4], alert.reason) + Cell(table.columns[5], job));
    }
    content = MakeTable(table, rows);
  }
  return Panel(heading, content);
}

}  // namespace warden::page
