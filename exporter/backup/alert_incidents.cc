#include "exporter/backup/alert_incidents.h"

#include <algorithm>
#include <map>

namespace warden::backup {
namespace {

// An incident ends after this long without an alert.
constexpr std::chrono::hours kIncidentQuietTime{6};
// One alert that flaps for months must not turn everything that happens into a single incident.
constexpr std::chrono::days kIncidentLengthMax{7};

std::map<std::string, WallTime> FindIncidentStarts(const std::vector<Job>& history) {
  std::map<std::string, WallTime> starts;
  for (const Job& job : history) {
    if (!job.trigger.incident.empty()) starts.try_emplace(job.trigger.incident, job.created);
  }
  return starts;
}

bool IsShortlyBefore(WallTime earlier, WallTime later) {
  return earlier <= later && later - earlier < kIncidentQuietTime;
}

}  // namespace

IncidentRole FindIncidentRole(const Job& job, const std::vector<Job>& history) {
  const std::map<std::string, WallTime> starts = FindIncidentStarts(history);
  IncidentRole role{.incident = job.id};
  WallTime flapping_since = job.created;
  for (auto each = history.rbegin(); each != history.rend(); ++each) {
    const std::string& incident = each->trigger.incident;
    if (each->id == job.id || incident.empty()) continue;
    if (role.incident == job.id && IsShortlyBefore(each->created, job.created) &&
        job.created - starts.at(incident) < kIncidentLengthMax) {
      role.incident = incident;
    }
    const bool is_same_alert =
        each->trigger.alertname == job.trigger.alertname && each->trigger.rule == job.trigger.rule;
    if (incident != role.incident || !is_same_alert) continue;
    if (!IsShortlyBefore(each->created, flapping_since)) continue;
    flapping_since = each->created;
    role.is_repeat = true;
    role.has_backup = role.has_backup || each->state == JobState::kSucceeded;
  }
  return role;
}

std::optional<WallTime> FindIncidentCutoff(const std::vector<Job>& history, int count,
                                           WallTime now) {
  std::vector<WallTime> starts;
  for (const auto& [incident, start] : FindIncidentStarts(history)) {
    if (start <= now) starts.push_back(start);
  }
  if (count <= 0 || std::ssize(starts) <= count) return std::nullopt;
  std::ranges::sort(starts);
  // Pins are stored in whole milliseconds.
  return std::chrono::floor<Milliseconds>(*(starts.end() - count));
}

}  // namespace warden::backup
