#include "exporter/diagnosis/trends.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "exporter/diagnosis/alert_table.h"
#include "exporter/diagnosis/thresholds.h"
#include "exporter/etcd/membership.h"

namespace warden::diagnosis {
namespace {

constexpr Seconds kSampleSpacing{30};
constexpr std::size_t kEventsMax = 200;

bool IsSameFinding(const Finding& one, const Finding& other) {
  return one.cause == other.cause && one.key() == other.key() && one.peer == other.peer &&
         one.alert == other.alert;
}

// Also true for times after `now`, which a step of the clock leaves behind.
bool IsOutdated(WallTime time, WallTime now) {
  return now - time > kHistorySpan || time > now;
}

void AddEvents(std::deque<Event>& events, const Verdict& verdict, WallTime now) {
  for (Event& event : events) {
    const auto is_same = [&](const Finding& each) { return IsSameFinding(each, event.finding); };
    if (!event.ended && std::ranges::none_of(verdict.findings, is_same)) event.ended = now;
  }
  for (const Finding& finding : verdict.findings) {
    if (finding.severity < Severity::kWarning) continue;
    const auto open = std::ranges::find_if(events, [&](const Event& event) {
      return !event.ended && IsSameFinding(event.finding, finding);
    });
    if (open == events.end()) {
      events.push_back({.finding = finding, .began = now});
    } else if (finding.severity >= open->finding.severity) {
      open->finding = finding;
    }
  }
  std::size_t remaining = events.size();
  std::erase_if(events, [&](const Event& event) {
    const bool is_dropped =
        event.ended && (remaining > kEventsMax || IsOutdated(*event.ended, now));
    if (is_dropped) --remaining;
    return is_dropped;
  });
}

void AddSample(std::deque<Sample>& samples, const MemberVerdict& member, WallTime now) {
  const auto absent = static_cast<float>(etcd::kAbsent);
  const auto& status = member.status;
  Sample sample{.time = now,
                .sync_seconds = static_cast<float>(member.figures.sync_seconds),
                .lag = member.lag ? static_cast<float>(*member.lag) : absent,
                .db_bytes = status ? static_cast<float>(status->db_bytes) : absent,
                .in_use_bytes = status ? static_cast<float>(status->db_in_use_bytes) : absent,
                .is_leader = member.is_leader};
  if (!samples.empty() && samples.back().time > now) samples.clear();
  if (samples.empty() || now - samples.back().time >= kSampleSpacing) {
    samples.push_back(sample);
    return;
  }
  sample.time = samples.back().time;
  sample.sync_seconds = std::fmax(sample.sync_seconds, samples.back().sync_seconds);
  sample.lag = std::fmax(sample.lag, samples.back().lag);
  samples.back() = sample;
}

// Records since when each endpoint has continuously met the condition.
void TrackSince(std::map<std::string, SteadyTime>& since, const etcd::ClusterView& view,
                bool (*condition)(const etcd::EndpointView&)) {
  std::map<std::string, SteadyTime> next;
  for (const etcd::EndpointView& endpoint : view.endpoints) {
    if (!condition(endpoint)) continue;
    const auto known = since.find(endpoint.endpoint.url);
    next[endpoint.endpoint.url] = known == since.end() ? view.began : known->second;
  }
  since = std::move(next);
}

}  // namespace

void Trends::AddElection(const Verdict& verdict, const etcd::ClusterView& view) {
  if (verdict.leader_id == 0) return;
  if (verdict.cluster_id != cluster_id_) {
    timeline.elections.clear();
  } else if (verdict.term > term_) {
    const MemberVerdict* winner = verdict.Find(verdict.leader_id);
    timeline.elections.push_back({.at = view.began,
                                  .time = view.started,
                                  .loser_id = leader_id_,
                                  .winner = winner == nullptr ? "" : winner->Label()});
  } else if (verdict.has_quorum != true) {
    return;  // the reported leader may be from an older term
  }
  cluster_id_ = verdict.cluster_id;
  leader_id_ = verdict.leader_id;
  term_ = verdict.term;
}

void Trends::AddReadingsOf(const Trends& other) {
  for (const auto& [url, later] : other.readings) readings[url].Append(later);
  for (const auto& [id, validity] : other.peer_certificates) peer_certificates[id] = validity;
}

std::optional<WallTime> Trends::FindStartTime(const Finding& finding) const {
  const auto is_open = [&](const Event& event) {
    return !event.ended && IsSameFinding(event.finding, finding);
  };
  // Only the incidents survive a restart.
  for (const Incident& each : incidents.incidents()) {
    const auto open = std::ranges::find_if(each.events, is_open);
    if (open != each.events.end()) return open->began;
  }
  const auto open = std::ranges::find_if(timeline.events, is_open);
  if (open == timeline.events.end()) return std::nullopt;
  return open->began;
}

void Trends::SetStartTimes(Findings& findings) const {
  for (Finding& finding : findings) {
    // The cause can change during one outage. For example, a frozen member briefly looks
    // unreachable whenever gRPC reconnects. That must not reset the start time.
    if (!finding.since && ReportsMemberDown(finding.alert))
      finding.since = DownSince(finding.member_id);
    if (!finding.since) finding.since = FindStartTime(finding);
  }
}

std::optional<WallTime> Trends::DownSince(std::uint64_t member_id) const {
  if (down_since.contains(member_id)) return down_since.at(member_id);
  for (const Incident& incident : incidents.incidents()) {
    for (const Event& event : incident.events) {
      const Finding& finding = event.finding;
      if (!event.ended && finding.member_id == member_id && ReportsMemberDown(finding.alert) &&
          !IsObserverCause(finding.cause))
        return event.began;
    }
  }
  return std::nullopt;
}

void Trends::AddOutages(const Verdict& verdict, const etcd::ClusterView& view) {
  std::map<std::uint64_t, WallTime> down;
  for (const MemberVerdict& member : verdict.members) {
    if (view.maintenance && view.maintenance->Covers(member.id, view.started)) {
      last_maintenance[member.id] = view.began;
      continue;
    }
    if (!member.listed || member.works() || member.is_seen_running) continue;
    // An inconclusive check neither starts nor ends an outage.
    const std::optional<WallTime> since = DownSince(member.id);
    if (since || member.is_down())
      down[member.id] = std::min(since.value_or(view.started), view.started);
  }
  down_since = std::move(down);
}

void Trends::Add(const Verdict& verdict, const etcd::ClusterView& view) {
  if (view.began < newest_) return;
  // After a long pause in the scrapes, the samples are too old to show a trend.
  if (!first_observed || view.began - newest_ > 2 * kWindow) first_observed = view.began;
  newest_ = view.began;
  const WallTime now = view.started;
  AddOutages(verdict, view);
  revision_gaps.Add(view, verdict.cluster_id);
  AddEvents(timeline.events, verdict, now);
  incidents.Add(verdict, now);
  TrackSince(working_since, view,
             [](const etcd::EndpointView& each) { return each.read && each.read->ok(); });
  TrackSince(silent_since, view,
             [](const etcd::EndpointView& each) { return !etcd::IsAnswered(each.status); });
  AddElection(verdict, view);
  auto& elections = timeline.elections;
  while (!elections.empty() &&
         (elections.size() > kEventsMax || view.began - elections.front().at > kHistorySpan)) {
    elections.pop_front();
  }
  records.clear();
  for (const MemberVerdict& member : verdict.members) {
    if (!member.listed) continue;
    AddSample(timeline.samples[member.id], member, now);
    records[member.id] = member.record;
  }
  for (auto& [id, samples] : timeline.samples) {
    while (!samples.empty() && IsOutdated(samples.front().time, now)) samples.pop_front();
  }
  std::erase_if(timeline.samples, [](const auto& each) { return each.second.empty(); });
  std::erase_if(readings, [&](const auto& each) {
    return view.began - each.second.attempt().finished > kHistorySpan;
  });
}

}  // namespace warden::diagnosis
