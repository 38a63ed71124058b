#include "exporter/diagnosis/incident_log.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "exporter/diagnosis/alert_table.h"
#include "exporter/diagnosis/reporting.h"

namespace warden::diagnosis {
namespace {

constexpr std::size_t kIncidentsKept = 20;
constexpr std::size_t kEventsPerIncidentMax = 30;
constexpr std::ptrdiff_t kFirstEventsKept = 5;
// Member problems that start within this time of each other count as one incident.
constexpr std::chrono::minutes kGroupingWindow{5};
// An event can explain new findings of its incident for this long after its end.
constexpr std::chrono::minutes kRecurrenceWindow{10};

// Whether the finding is neither a cause nor a symptom of other findings.
bool IsIndependent(const Finding& finding) {
  return EntryOf(finding.cause).role == CauseEntry::Role::kIndependent;
}

Topic TopicOf(const Finding& finding) {
  const AlertDefinition* definition = FindAlertDefinition(finding.alert);
  if (finding.cause == Cause::kNoCompaction) return Topic::kSpace;
  return definition == nullptr ? Topic::kMembers : definition->topic;
}

int ImpactOf(const Finding& finding) {
  const AlertDefinition* definition = FindAlertDefinition(finding.alert);
  return definition == nullptr ? 0 : static_cast<int>(definition->impact);
}

bool IsOutage(const Finding& finding) {
  return ImpactOf(finding) == static_cast<int>(Impact::kClusterFails);
}

bool IsSameEvent(const Finding& one, const Finding& other) {
  return one.cause == other.cause && one.key() == other.key() && one.alert == other.alert;
}

bool IsRecent(const Event& event, WallTime now) {
  return !event.ended || std::chrono::abs(now - *event.ended) < kRecurrenceWindow;
}

// Whether the finding is part of the same incident as the event. If m1's disk has been slow for an
// hour, new elections join that incident because they are a symptom, and so does m1 becoming
// unreachable. Low memory on m2 starts a new incident, unless another event has just begun.
bool BelongsTo(const Finding& finding, const Event& event, WallTime now) {
  const Finding& known = event.finding;
  if (!IsRecent(event, now)) return false;
  if (IsIndependent(finding) || IsIndependent(known)) return finding.cause == known.cause;
  if (TopicOf(finding) != TopicOf(known)) {
    // Both alarms make client requests fail. CORRUPT also fails the reads of the health check.
    return TopicOf(finding) == Topic::kMembers && !event.ended &&
           (known.cause == Cause::kAlarmCorrupt ||
            (known.cause == Cause::kAlarmNoSpace && finding.cause == Cause::kFailingRequests));
  }
  if (TopicOf(finding) != Topic::kMembers || IsSymptom(finding) || IsOutage(finding)) return true;
  if (IsOutage(known) && !event.ended) return true;
  const bool has_same_member = !finding.member.empty() && finding.key() == known.key();
  return (has_same_member && !IsSymptom(known)) ||
         std::chrono::abs(now - event.began) < kGroupingWindow;
}

// How well the incident explains the finding; a larger value is better.
std::optional<std::tuple<bool, int, WallTime>> ScoreIncident(const Incident& incident,
                                                             const Finding& finding, WallTime now) {
  // Once its alerts have resolved, an incident is over, and the next outage has its own start.
  if (incident.ended && incident.alerts.empty()) return std::nullopt;
  bool belongs = false;
  bool has_same_event = false;
  int impact = 0;
  for (const Event& event : incident.events) {
    belongs = belongs || BelongsTo(finding, event, now);
    has_same_event =
        has_same_event || (IsRecent(event, now) && IsSameEvent(finding, event.finding));
    if (!event.ended) impact = std::max(impact, ImpactOf(event.finding));
  }
  if (!belongs && !has_same_event) return std::nullopt;
  // A loss of fault tolerance belongs to the newest failure, even if an older incident had it.
  return std::tuple(has_same_event && finding.cause != Cause::kNoTolerance, impact, incident.began);
}

// Returns whether the event is new.
bool AddEvent(Incident& incident, const Finding& finding, WallTime now) {
  std::vector<Event>& events = incident.events;
  const auto known = std::ranges::find_if(events, [&](const Event& event) {
    return !event.ended && IsSameEvent(event.finding, finding);
  });
  if (known != events.end()) {
    if (finding.severity >= known->finding.severity) known->finding = finding;
    return false;
  }
  if (events.size() >= kEventsPerIncidentMax) {
    // Keep how the incident began, and its latest events, which show whether it is flapping.
    const auto oldest = std::find_if(events.begin() + kFirstEventsKept, events.end(),
                                     [](const Event& event) { return event.ended.has_value(); });
    if (oldest != events.end()) events.erase(oldest);
  }
  events.push_back({.finding = finding, .began = finding.since.value_or(now)});
  return true;
}

std::vector<const Finding*> ListByPrecedence(const Verdict& verdict) {
  std::vector<const Finding*> findings;
  for (const Finding& finding : verdict.findings) {
    const bool is_reported = FindAlertDefinition(finding.alert) != nullptr;
    if (is_reported && finding.severity >= Severity::kWarning) findings.push_back(&finding);
  }
  std::ranges::stable_sort(findings, {}, [](const Finding* finding) {
    return std::tuple(FindAlertDefinition(finding->alert), IsSymptom(*finding),
                      IsObserverCause(finding->cause));
  });
  return findings;
}

}  // namespace

bool IsSymptom(const Finding& finding) {
  return EntryOf(finding.cause).role == CauseEntry::Role::kSymptom;
}

std::size_t IncidentLog::Assign(const Finding& finding, WallTime now) {
  std::size_t best = incidents_.size();
  std::optional<std::tuple<bool, int, WallTime>> best_score;
  for (std::size_t i = 0; i < incidents_.size(); ++i) {
    const auto score = ScoreIncident(incidents_[i], finding, now);
    if (!score || score < best_score) continue;
    best = i;
    best_score = score;
  }
  if (!best_score) {
    const auto millis = std::chrono::floor<Milliseconds>(now.time_since_epoch()).count();
    incidents_.push_back({.id = std::to_string(millis) + "-" + std::to_string(best),
                          .began = finding.since.value_or(now)});
  }
  Incident& incident = incidents_[best];
  if (std::exchange(incident.ended, std::nullopt)) incident.has_returned = true;
  incident.seen = now;
  if (AddEvent(incident, finding, now)) ++changes_;
  return best;
}

void IncidentLog::Close(Incident& incident, const std::vector<const Finding*>& findings,
                        WallTime now) {
  for (Event& event : incident.events) {
    const auto is_same = [&](const Finding* each) { return IsSameEvent(*each, event.finding); };
    if (event.ended || std::ranges::any_of(findings, is_same)) continue;
    event.ended = now;
    ++changes_;
  }
  if (findings.empty() && !incident.ended) incident.ended = now;
}

void IncidentLog::Add(const Verdict& verdict, WallTime now) {
  std::vector<std::vector<const Finding*>> current(incidents_.size());
  for (const Finding* finding : ListByPrecedence(verdict)) {
    const std::size_t index = Assign(*finding, now);
    current.resize(incidents_.size());
    current[index].push_back(finding);
  }
  for (std::size_t i = 0; i < incidents_.size(); ++i) {
    Incident& incident = incidents_[i];
    const std::size_t alert_count = incident.alerts.size();
    Close(incident, current[i], now);
    UpdateAlerts(incident, current[i], verdict, *this, now);
    if (ChooseReports(incident, now) || alert_count != incident.alerts.size()) ++changes_;
  }
  // Short incidents, such as restarts, must not push out the long ones.
  while (incidents_.size() > kIncidentsKept) {
    const auto least = std::ranges::min_element(incidents_, {}, [&](const Incident& each) {
      const bool is_over = each.ended && now - *each.ended >= kRecurrenceWindow;
      return std::tuple(!is_over, each.seen - each.began >= std::chrono::minutes(1), each.began);
    });
    if (!least->ended) break;
    incidents_.erase(least);
  }
}

void IncidentLog::Restore(std::vector<Incident> earlier, WallTime now) {
  if (!incidents_.empty()) return;
  for (Incident& incident : earlier) {
    for (AlertCandidate& candidate : incident.alerts) candidate.held = now;
    if (incident.ended) incident.alerts.clear();
  }
  incidents_ = std::move(earlier);
}

}  // namespace warden::diagnosis
