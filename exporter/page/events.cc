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

Html OutcomeOf(const Job& job, WallTime now) {
  if (job.state == JobState::kQueued) return "waiting to start";
  if (job.is_freeing_space()) {
    return "reclaiming space" + (job.notes.empty() ? "" : ": " + job.notes.back());
  }
  if (job.state == JobState::kRunning) {
    return job.started ? "started " + Relative(*job.started, now) : "just started";
  }
  Html text;
  if (!job.stage.empty()) text += job.stage + " step: ";
  if (!job.error.empty()) text += job.error;
  if (!job.backup_ids.empty() && job.error.empty()) {
    text += "backup " + Join(job.backup_ids, ", ");
  }
  if (job.freed_bytes && job.error.empty()) {
    text += "; freed " + FormatBytes(*job.freed_bytes) + " in the databases";
  }
  for (const std::string& note : job.notes) text += Tag("span", {{"class", "sub"}}, note);
  return text;
}

Html JobsTable(const Cluster& cluster, WallTime now) {
  const Table table{
      .id = "jobs-" + cluster.name,
      .caption = "Backup jobs for " + cluster.name + ", newest first",
      .columns = {
          {"Requested"}, {"State"}, {"Trigger"}, {"Result", Column::Kind::kLong}, {"Duration"}}};
  Html rows;
  for (const Job& job : cluster.backups->jobs) {
    std::string took;
    if (job.started && job.finished) took = Span(*job.finished - *job.started);
    const Html id = Tag("a", {{"href", "api/v1/jobs/" + EscapeQuery(job.id)}}, job.id);
    const Html row = HeadCell(FullTime(job.created, now) + Tag("span", {{"class", "sub id"}}, id)) +
                     Cell(table.columns[1], MarkOf(job.state)) +
                     Cell(table.columns[2], job.trigger.Describe()) +
                     Cell(table.columns[3], OutcomeOf(job, now)) + Cell(table.columns[4], took);
    rows += Tag("tr", {{"id", "job-" + cluster.name + "-" + job.id}, {"role", "row"}}, row);
  }
  return MakeTable(table, rows);
}

// The text next to the heading, which is visible while the table is closed.
Html JobsSummary(const std::vector<Job>& jobs, WallTime now) {
  if (jobs.empty()) return "none yet";
  const Job& last = jobs.front();
  return MarkOf(last.state) + " " + RelativeTime(last.created, now);
}

std::string Source(const drill::DrillReceipt& drill) {
  const std::string source = drill.destination.empty() ? "local storage" : drill.Source();
  return "backup " + drill.backup_id + " from " + source;
}

Html DrillOutcome(const drill::DrillReceipt& drill) {
  Html text;
  if (drill.restore_duration) {
    text += "restored in " + drill::FormatTook(*drill.restore_duration);
  }
  if (drill.failed()) {
    text += (text.empty() ? "" : ", then ") + Html("failed in step " + drill.failed_step + ": ") +
            drill.error;
  }
  if (drill.offline) text += Tag("span", {{"class", "sub"}}, "no etcd was started");
  return text;
}

Html DrillTable(const Cluster& cluster, WallTime now) {
  const Table table{.id = "drills-" + cluster.name,
                    .caption = "Restore drills for " + cluster.name + ", newest first",
                    .columns = {{"Ended"},
                                {"State"},
                                {"Backup", Column::Kind::kLong},
                                {"Result", Column::Kind::kLong},
                                {"etcd version"}}};
  Html rows;
  for (const drill::DrillReceipt& drill : cluster.backups->drills) {
    const Html mark = DrillMark(drill);
    rows += Tag("tr", {{"id", "drill-" + cluster.name + "-" + drill.id}, {"role", "row"}},
                HeadCell(FullTime(drill.finished, now)) + Cell(table.columns[1], mark) +
                    Cell(table.columns[2], Source(drill)) +
                    Cell(table.columns[3], DrillOutcome(drill)) +
                    Cell(table.columns[4], drill.etcd_version));
  }
  return MakeTable(table, rows);
}

Html DrillSummary(const Backups& backups, WallTime now) {
  if (!backups.drills_unreadable.empty()) return "cannot be read: " + backups.drills_unreadable;
  const drill::DrillReceipt* last = backups.LastDrill();
  Html text = "none yet";
  if (last != nullptr) {
    text = DrillMark(*last) + " " + RelativeTime(last->finished, now);
    if (last->restore_duration) {
      text += "; restored in " + drill::FormatTook(*last->restore_duration);
    }
  }
  if (!backups.drill_plan) return text;
  if (backups.drill_plan->running) text += "; a drill is running";
  if (backups.drill_plan->next_run) {
    text += "; next drill " + RelativeTime(*backups.drill_plan->next_run, now);
  }
  return text;
}

Html DecisionMark(const ReceivedAlert& alert) {
  if (alert.decision == "accepted") return Mark("ok", alert.decision);
  if (alert.decision == "rejected" || alert.decision == "capped") {
    return Mark("bad", alert.decision);
  }
  return Mark("note", alert.decision);
}

// A heading with a summary. The content opens on demand.
Html Part(const std::string& id, std::string_view heading, const Html& summary,
          const Html& content) {
  const Html line = Tag("h3", heading) + " " + Tag("span", summary);
  if (content.empty()) return Tag("div", {{"class", "part"}}, line);
  return Details(id, line, content);
}

}  // namespace

Html JobsPart(const Cluster& cluster, WallTime now) {
  const std::vector<Job>& jobs = cluster.backups->jobs;
  return Part("part-jobs-" + cluster.name, "Jobs", JobsSummary(jobs, now),
              jobs.empty() ? Html() : JobsTable(cluster, now));
}

Html DrillsPart(const Cluster& cluster, WallTime now) {
  const Backups& backups = *cluster.backups;
  if (backups.drills.empty() && !backups.drill_plan && backups.drills_unreadable.empty()) return {};
  return Part("part-drills-" + cluster.name, "Restore drills", DrillSummary(backups, now),
              backups.drills.empty() ? Html() : DrillTable(cluster, now));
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
    content = Details("part-alerts",
                      DecisionMark(model.alerts.front()) + " " + model.alerts.front().alertname +
                          " " + RelativeTime(model.alerts.front().at, now),
                      MakeTable(table, rows));
  }
  return Tag("section", {{"id", "alerts-received"}, {"aria-labelledby", "heading-alerts"}},
             heading + content);
}

}  // namespace warden::page
