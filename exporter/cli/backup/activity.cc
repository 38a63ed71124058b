#include "exporter/cli/backup/activity.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "exporter/backup/catalogue.h"
#include "exporter/backup/schedule_store.h"
#include "exporter/base/env.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/cli/output/backup_screen.h"
#include "exporter/cli/output/screen.h"
#include "exporter/doctor/running_daemon.h"
#include "exporter/health/incident_store.h"
#include "exporter/offsite/share.h"

namespace warden::cli {
namespace {

constexpr Seconds kActivityTimeout{10};
constexpr std::size_t kRecentRows = 5;
constexpr std::chrono::hours kFailureShownFor{24};

// Starts from the same records as a daemon that has just started.
std::optional<WallTime> FindNextRun(const config::ClusterConfig& cluster,
                                    const std::vector<backup::Job>& jobs) {
  const config::BackupConfig& config = cluster.backup.value();
  const WallTime now = MachineClock().Now();
  backup::ScheduleStates states = backup::LoadSchedules(
      MachineFiles(), config.directory / backup::kSchedulesName, WarningLog());
  backup::MergeSchedules(states, jobs, now);
  std::optional<WallTime> first;
  for (const config::ScheduleConfig& schedule : config.schedules) {
    const backup::ScheduleState state = backup::Settle(schedule, states[schedule.name], now);
    const std::optional<WallTime> next = backup::NextRun(schedule, cluster.name, state, now);
    if (next) first = std::min(first.value_or(*next), *next);
  }
  return first;
}

Status LoadActivity(const config::ClusterConfig& cluster, DaemonActivity& activity) {
  const Files::Path& directory = cluster.backup.value().directory;
  const backup::JobStore store(MachineFiles(), directory / backup::kJobsName);
  Status unreadable;
  WARDEN_ASSIGN_OR_RETURN(auto jobs, IfPresent(store.Load(WarningLog(), &unreadable)));
  WARDEN_RETURN_IF_ERROR(unreadable);
  if (jobs) activity.jobs = *std::move(jobs);
  activity.next_run = FindNextRun(cluster, activity.jobs);
  auto incidents = health::LoadIncidents(MachineFiles(), directory);
  if (incidents.status().code() != Code::kNotFound) activity.incidents = std::move(incidents);
  return {};
}

std::string DescribeJobTrigger(const backup::Trigger& trigger) {
  const bool is_manual = trigger.kind == backup::TriggerKind::kManual &&
                         trigger.needed_by.empty() && trigger.by.empty();
  return is_manual ? "manual" : trigger.Describe();
}

Row JobToRow(const backup::Job& job) {
  std::vector<std::string> ids;
  std::ranges::transform(job.backup_ids, std::back_inserter(ids), ShortId);
  const bool has_failed = job.state == backup::JobState::kFailed;
  return {FormatTime(job.created), DescribeJobTrigger(job.trigger),
          has_failed ? "FAILED" : std::string(backup::JobStateName(job.state)), Join(ids, ","),
          ToSingleLine(job.error, 2000)};
}

// Routine runs would soon push every failure out of a short list, so failures have their own quota.
std::string FormatRecentJobs(const std::vector<backup::Job>& jobs, std::size_t columns) {
  if (jobs.empty()) return "No jobs are recorded.\n";
  Table table{.header = {"REQUESTED", "TRIGGER", "RESULT", "BACKUP", "DETAILS"}, .rows = {}};
  std::size_t failures = 0;
  for (auto job = jobs.rbegin(); job != jobs.rend(); ++job) {
    const bool is_shown_failure =
        job->state == backup::JobState::kFailed && ++failures <= kRecentRows;
    if (table.rows.size() < kRecentRows || is_shown_failure) table.rows.push_back(JobToRow(*job));
  }
  const char* const title =
      table.rows.size() > kRecentRows ? "Recent jobs, and earlier failures:\n" : "Recent jobs:\n";
  return title + FormatColumns(table, columns);
}

std::string FormatRecentIncidents(const std::vector<diagnosis::Incident>& incidents,
                                  std::size_t columns) {
  if (incidents.empty()) return "No cluster incidents are recorded.\n";
  Table table{.header = {"BEGAN", "LASTED", "INCIDENT"}, .rows = {}};
  for (auto each = incidents.rbegin(); each != incidents.rend(); ++each) {
    if (table.rows.size() == kRecentRows) break;
    // The daemon may have stopped before the incident ended, so it is not called ongoing.
    table.rows.push_back({FormatTime(each->began),
                          each->ended ? Span(*each->ended - each->began) : "no end recorded",
                          ToSingleLine(each->worst.found, 2000)});
  }
  return "Recent cluster incidents:\n" + FormatColumns(table, columns);
}

}  // namespace

Result<DaemonActivity> ReadDaemonActivity(const config::ClusterConfig& cluster) {
  const Files::Path& directory = cluster.backup.value().directory;
  const auto activity = std::make_shared<DaemonActivity>();
  WARDEN_RETURN_IF_ERROR(offsite::AccessShare(
      directory, [activity, cluster] { return LoadActivity(cluster, *activity); },
      {.at = MachineClock().Steady() + kActivityTimeout, .stop = {}}));
  return std::move(*activity);
}

std::string DescribeDueTime(WallTime due, WallTime now) {
  if (now - due > backup::kLate) return "overdue by " + Span(now - due);
  return due - now < Seconds(1) ? "due now" : "due " + Relative(due, now);
}

Finding DescribeSchedule(const std::string& config_file, const config::ClusterConfig& cluster,
                         WallTime due, WallTime now) {
  const Result<doctor::DaemonReport> daemon =
      doctor::AskDaemon(config_file, cluster, doctor::DaemonTopic::kItself,
                        {.at = MachineClock().Steady() + Seconds(2), .stop = {}});
  const Result<config::ValidConfig> config = config::Load(config_file);
  // Version 0.1 sends no digest.
  if (daemon.ok() && config.ok() && !daemon->config_digest.empty() &&
      daemon->config_digest != doctor::ConfigDigest(*config)) {
    return {.severity = Severity::kNote,
            .subject = "schedule",
            .found = "the next backup is unknown: the daemon has not loaded this configuration",
            .advice = Remedy("", {"doctor"}, " says whether it needs a reload or a restart")};
  }
  return {.subject = "schedule", .found = "the next backup is " + DescribeDueTime(due, now)};
}

std::string DescribeLastFailure(const std::vector<backup::Job>& jobs, WallTime now) {
  bool has_succeeded = false;
  for (auto job = jobs.rbegin(); job != jobs.rend(); ++job) {
    // A backup job is skipped only if another backup has the cluster's state.
    const bool is_covered = job->state == backup::JobState::kSkipped &&
                            job->order.action != config::RuleAction::kFreeSpace;
    has_succeeded = has_succeeded || is_covered || job->state == backup::JobState::kSucceeded;
    if (job->state != backup::JobState::kFailed) continue;
    const WallTime ended = job->finished.value_or(job->created);
    if (has_succeeded && now - ended > kFailureShownFor) return "";
    const std::string when = Relative(ended, now);
    return has_succeeded ? fmt::format("A job failed {}, but a later one did not.", when)
                         : fmt::format("A job FAILED {}: {}", when, ToSingleLine(job->error, 2000));
  }
  return "";
}

std::string FormatRecentActivity(const DaemonActivity& activity, const Console& console) {
  const std::size_t columns = console.is_screen() ? console.columns : kScreenColumns;
  const std::string incidents =
      activity.incidents.ok()
          ? FormatRecentIncidents(*activity.incidents, columns)
          : "The incidents are UNKNOWN: " + activity.incidents.error().cause() + "\n";
  // The key commands call a group of deletions an incident too.
  const Remedy deletions("Deleted keys are listed by ", {"keys history", {"--deleted"}}, ".\n");
  return "\n" + FormatRecentJobs(activity.jobs, columns) + "\n" + incidents +
         deletions.Format(console.printer);
}

}  // namespace warden::cli
