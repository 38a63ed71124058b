#include "exporter/diagnosis/member_record.h"

#include <algorithm>
#include <cmath>

#include "exporter/diagnosis/context.h"
#include "exporter/diagnosis/quantities.h"
#include "exporter/diagnosis/thresholds.h"

namespace warden::diagnosis {
namespace {

constexpr Seconds kUsualLevelSmoothing{600};
// A level that has lasted this long is the new usual one.
constexpr Seconds kUnusualSpanMax{3600};
constexpr Seconds kRateSpan{20};
// etcd samples the round trip to a peer only every 30 s.
constexpr Seconds kRoundTripSpan{30};

void RecordMeasure(const Context& context, MemberRecord& record, Measure MemberRecord::*field,
                   double value) {
  (record.*field).Add(value, FloorOf(field), context.evidence.view.began);
}

void RecordOutage(const Context& context, const MemberVerdict& member, MemberRecord& record) {
  const etcd::ClusterView& view = context.evidence.view;
  std::erase_if(record.outages, [&](SteadyTime at) { return view.began - at > kElectionWindow; });
  if (member.works()) record.is_in_outage = false;
  if (!member.is_down() || record.is_in_outage || context.verdict.has_quorum != true) return;
  record.is_in_outage = true;
  const bool is_planned = view.maintenance && view.maintenance->Covers(member.id, view.started);
  if (!is_planned) record.outages.push_back(view.began);
}

void RecordRestarts(const Context& context, const ObservedMember& observed, MemberRecord& record) {
  const SteadyTime now = context.evidence.view.began;
  SteadyTime from = now - kElectionWindow;
  const auto& maintained = context.evidence.history->last_maintenance;
  if (const auto planned = maintained.find(observed.member.id); planned != maintained.end()) {
    // The reading that shows a planned restart can come after the end of the window.
    constexpr Seconds kReadingDelay{60};
    from = std::max(from, planned->second + kReadingDelay);
  }
  const std::deque<SteadyTime>& seen = observed.readings->restarts();
  record.restarts.assign(std::ranges::upper_bound(seen, from), seen.end());

  // etcd does not report its host's or container's memory limit, so an OOM kill must be inferred.
  std::optional<MemoryGrowth> growth;
  if (observed.IsGone()) growth = observed.readings->SteepMemoryGrowth();
  if (!growth) growth = observed.readings->growth_before_restart();
  if (growth && now - growth->at <= kElectionWindow) {
    record.growth_before_exit = growth;
  } else if (record.restarts.empty()) {
    record.growth_before_exit.reset();
  }
}

void RecordRead(const Context& context, const ObservedMember& observed, MemberRecord& record) {
  if (observed.endpoint_view == nullptr || !observed.endpoint_view->read) return;
  const auto& read = *observed.endpoint_view->read;
  if (!read.ok() || read.duration > context.limits().slow_round_trip)
    record.slow_read = context.evidence.view.began;
  if (read.ok())
    RecordMeasure(context, record, &MemberRecord::read_seconds, ToSeconds(read.duration));
}

double MeasureRoundTrip(const ObservedMember& from, std::uint64_t peer_id) {
  const auto interval =
      from.metrics() == nullptr ? std::nullopt : from.readings->Trailing(kRoundTripSpan);
  if (!interval) return etcd::kAbsent;
  return (interval->now.Peer(peer_id).round_trips - interval->before.Peer(peer_id).round_trips)
      .Mean();
}

// Uses the peers' view, because a slow link can also block the member's own metrics.
double MeasureFastestLink(const Context& context, const ObservedMember& observed) {
  double fastest = etcd::kAbsent;
  for (const ObservedMember& peer : context.members) {
    if (&peer == &observed || !peer.member.listed) continue;
    const double mean = std::fmax(MeasureRoundTrip(peer, observed.member.id),
                                  MeasureRoundTrip(observed, peer.member.id));
    // Without this link, the remaining ones could all lead to the one peer that is slow.
    if (std::isnan(mean) && peer.member.works()) return etcd::kAbsent;
    fastest = std::fmin(fastest, mean);
  }
  return fastest;
}

void RecordCalls(const Context& context, const Interval& interval, MemberRecord& record) {
  double busiest = 0;
  double logins = 0;
  for (const auto& [method, unused] : interval.now.calls) {
    const double rate = interval.Calls(method).all / ToSeconds(interval.span);
    if (method == "Authenticate") {
      logins = rate;
    } else if (rate > busiest) {
      busiest = rate;
      record.busiest_method = method;
    }
  }
  RecordMeasure(context, record, &MemberRecord::calls_per_second, busiest);
  RecordMeasure(context, record, &MemberRecord::logins_per_second, logins);
}

void RecordMetrics(const Context& context, const ObservedMember& observed, MemberRecord& record) {
  if (observed.metrics() == nullptr) return;
  const auto add = [&](Measure MemberRecord::*field, double value) {
    RecordMeasure(context, record, field, value);
  };
  add(&MemberRecord::resident_bytes, observed.metrics()->resident_bytes);
  add(&MemberRecord::watchers, observed.metrics()->watchers);
  const std::optional<Interval> interval = observed.readings->Trailing(kRateSpan);
  if (!interval) return;
  add(&MemberRecord::sync_seconds, (interval->now.syncs - interval->before.syncs).Mean());
  add(&MemberRecord::commit_seconds, (interval->now.commits - interval->before.commits).Mean());
  add(&MemberRecord::cpu_cores, interval->Rate(&etcd::MemberMetrics::cpu_seconds));
  add(&MemberRecord::sent_bytes_per_second, interval->Rate(&etcd::MemberMetrics::sent_bytes));
  add(&MemberRecord::events_per_second, interval->Rate(&etcd::MemberMetrics::watch_events));
  RecordCalls(context, *interval, record);
}

}  // namespace

void Measure::Add(double latest, double floor, SteadyTime now) {
  if (!std::isfinite(latest)) return;
  if (std::isnan(usual) || now - was_usual > kUnusualSpanMax) {
    usual = latest;
    was_usual = now;
  } else if (latest < floor || latest < kUnusualFactor * usual) {
    // Unusual values are left out, so that an incident does not become its own baseline.
    const double share = ToSeconds(now - measured) / ToSeconds(kUsualLevelSmoothing);
    usual += (latest - usual) * std::clamp(share, 0.0, 1.0);
    was_usual = now;
  }
  value = latest;
  measured = now;
}

void Measure::ListFields(RecordFields& fields) {
  fields("value", value);
  fields("usual", usual);
  fields("measured", measured);
  fields("was_usual", was_usual);
}

// The fields that each diagnosis derives anew are not shared.
void MemberRecord::ListFields(RecordFields& fields) {
  fields("outages", outages);
  fields("is_in_outage", is_in_outage);
  fields("growth_before_exit", growth_before_exit);
  fields("slow_read", slow_read);
  fields("expensive_reads", expensive_reads);
  fields("busiest_method", busiest_method);
  for (const Quantity& each : kQuantities) fields(each.name, this->*each.field, Presence::kAdded);
}

void UpdateRecords(const Context& context) {
  const Trends* history = context.evidence.history;
  for (const ObservedMember& observed : context.members) {
    MemberVerdict& member = observed.member;
    MemberRecord& record = member.record;
    if (observed.is_foreign) continue;
    if (history != nullptr && history->records.contains(member.id)) {
      record = history->records.at(member.id);
      // A first read includes the connection set-up, and a command makes no other.
      if (context.evidence.daemon_calls == nullptr) RecordRead(context, observed, record);
    }
    RecordOutage(context, member, record);
    if (member.lag)
      RecordMeasure(context, record, &MemberRecord::lag, static_cast<double>(*member.lag));
    RecordMeasure(context, record, &MemberRecord::round_trip_seconds,
                  MeasureFastestLink(context, observed));
    if (observed.readings == nullptr) continue;
    RecordRestarts(context, observed, record);
    RecordMetrics(context, observed, record);
    const etcd::MetricsReading& attempt = observed.readings->attempt();
    record.metrics_time_out = member.answers && member.figures.read && attempt.was_connected &&
                              attempt.metrics.status().code() == Code::kDeadlineExceeded;
  }
}

}  // namespace warden::diagnosis
