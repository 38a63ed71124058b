#include "exporter/diagnosis/readings.h"

#include <algorithm>
#include <cmath>
#include <ranges>

#include "exporter/diagnosis/thresholds.h"

namespace warden::diagnosis {
namespace {

constexpr std::ptrdiff_t kNewestKept = 4;
constexpr Seconds kDenseSpan{30};
constexpr Seconds kDenseSpacing{1};
constexpr Seconds kSparseSpacing{50};
constexpr Milliseconds kIntervalMin{500};
constexpr Seconds kRecentMax{60};
constexpr std::size_t kRestartsKept = 100;
constexpr double kSignificantChange = 0.05;
constexpr double kSteepBytes = 200e6;

bool IsSameProcess(const etcd::MemberMetrics& before, const etcd::MemberMetrics& now) {
  // Linux computes the start time from the clock, so a step of the clock looks like a restart.
  const bool has_restarted =
      std::abs(now.started - before.started) > 1 || now.syncs.count < before.syncs.count;
  return before.member_id == now.member_id && !has_restarted;
}

// Keeps the newest readings, one per second for the last half minute, and about one per minute
// before that. During an incident, the newest readings alone can all fall within one slow fsync.
void Downsample(std::deque<etcd::MetricsReading>& readings) {
  auto each = std::next(readings.begin());
  while (readings.end() - each > kNewestKept) {
    const bool is_recent = readings.back().finished - each->finished <= kDenseSpan;
    const Seconds spacing = is_recent ? kDenseSpacing : kSparseSpacing;
    const bool is_too_close = each->finished - std::prev(each)->finished < spacing;
    each = is_too_close ? readings.erase(each) : std::next(each);
  }
}

}  // namespace

etcd::CallMetrics Interval::Calls(const std::string& method) const {
  const auto calls_of = [&](const etcd::MemberMetrics& metrics) {
    const auto found = metrics.calls.find(method);
    return found == metrics.calls.end() ? etcd::CallMetrics() : found->second;
  };
  const etcd::CallMetrics last = calls_of(now);
  const etcd::CallMetrics first = calls_of(before);
  return {last.all - first.all, last.failed - first.failed, last.durations - first.durations};
}

void Growth::Add(double value, SteadyTime at) {
  const bool continues =
      value >= mark * (1 - kSignificantChange) && at - marked < std::chrono::hours(1);
  if (!continues) {
    *this = {.from = value, .now = value, .mark = value, .since = at, .marked = at, .level = level};
    return;
  }
  now = value;
  if (value <= mark * (1 + kSignificantChange)) return;
  mark = value;
  marked = at;
  ++rises;
}

void Growth::Reset() {
  *this = {.level = std::fmax(level, now)};
}

bool Growth::Continues(SteadyTime at) const {
  return at - marked < std::max<Nanoseconds>(kTrailingSpan, (marked - since) / 2);
}

void MetricsHistory::Add(const etcd::MetricsReading& reading) {
  if (reading.finished < attempt_.finished) return;
  // Of two overlapping requests, the later response can have the earlier sample. Its counters would
  // go backwards, which looks like a restart.
  const bool overlaps =
      !kept_.empty() && reading.finished - reading.duration < kept_.back().finished;
  if (reading.metrics.ok() && overlaps) return;
  attempt_ = reading;
  if (!reading.metrics.ok()) return;
  closed_.reset();
  const etcd::MemberMetrics& now = *reading.metrics;
  if (!kept_.empty() && !IsSameProcess(*kept_.back().metrics, now)) {
    if (const auto growth = SteepMemoryGrowth()) before_restart_ = growth;
    // Behind a load balancer, the response can come from another member, which is not a restart.
    if (kept_.back().metrics->member_id == now.member_id) restarts_.push_back(reading.finished);
    if (restarts_.size() > kRestartsKept) restarts_.pop_front();
    kept_.clear();
  }
  while (!kept_.empty() && reading.finished - kept_.front().finished > kWindow + kSparseSpacing) {
    kept_.pop_front();
  }
  if (kept_.empty()) {
    watchers_.Reset();
    leases_.Reset();
  }
  if (kept_.empty() || kept_.back().metrics->syncs.count != now.syncs.count) {
    synced_ = reading.finished;
  }
  if (kept_.empty() || kept_.back().metrics->applied != now.applied) applied_ = reading.finished;
  watchers_.Add(now.watchers, reading.finished);
  leases_.Add(now.Leases(), reading.finished);
  kept_.push_back(reading);
  Downsample(kept_);
}

void MetricsHistory::Append(const MetricsHistory& other) {
  // One reader's failure must not discard what the other has read just before.
  if (!other.kept_.empty()) attempt_ = kept_.empty() ? etcd::MetricsReading() : kept_.back();
  for (const etcd::MetricsReading& reading : other.kept_) Add(reading);
  if (!other.attempt_.metrics.ok()) Add(other.attempt_);
}

void MetricsHistory::RecordPortState(bool is_closed, SteadyTime at) {
  if (!is_closed || kept_.empty()) {
    closed_.reset();
  } else {
    closed_ = {.from = closed_ ? closed_->from : at, .until = at};
  }
}

Interval MetricsHistory::Since(const etcd::MetricsReading& before) const {
  return {*before.metrics, *kept_.back().metrics, kept_.back().finished - before.finished};
}

std::optional<Interval> MetricsHistory::Recent() const {
  for (auto before = kept_.rbegin(); before != kept_.rend(); ++before) {
    if (Since(*before).span >= kIntervalMin) return Since(*before);
  }
  return std::nullopt;
}

std::optional<Interval> MetricsHistory::Trailing(Seconds span) const {
  for (auto before = kept_.rbegin(); before != kept_.rend(); ++before) {
    if (Since(*before).span >= span) return Since(*before);
  }
  return Longest();
}

std::optional<Interval> MetricsHistory::Longest() const {
  if (kept_.empty() || Since(kept_.front()).span < kIntervalMin) return std::nullopt;
  return Since(kept_.front());
}

std::optional<Interval> MetricsHistory::Window() const {
  const std::optional<Interval> longest = Longest();
  return longest && longest->span >= kWindow - kRecentMax ? longest : std::nullopt;
}

std::optional<Interval> MetricsHistory::Within(SteadyTime from, SteadyTime until) const {
  const auto time = &etcd::MetricsReading::finished;
  const auto first = std::ranges::lower_bound(kept_, from, {}, time);
  const auto end = std::ranges::upper_bound(kept_, until, {}, time);
  if (end - first < 2) return std::nullopt;
  const auto last = std::prev(end);
  return Interval{*first->metrics, *last->metrics, last->finished - first->finished};
}

SteadyTime MetricsHistory::SilentSince(std::uint64_t peer_id) const {
  const double now = kept_.back().metrics->Peer(peer_id).received_bytes;
  return std::ranges::find_if(kept_,
                              [&](const etcd::MetricsReading& each) {
                                return each.metrics->Peer(peer_id).received_bytes == now;
                              })
      ->finished;
}

std::optional<SteadyTime> MetricsHistory::StalledSince() const {
  const etcd::MemberMetrics& now = *kept_.back().metrics;
  const std::optional<Interval> recent = Recent();
  const bool has_failed = recent && recent->Increase(&etcd::MemberMetrics::failed_proposals) > 0;
  const auto first = std::ranges::find_if(kept_, [&](const etcd::MetricsReading& each) {
    return each.metrics->committed == now.committed && each.metrics->pending > 0;
  });
  if (first == kept_.end() || !(now.pending > 0 || has_failed)) return std::nullopt;
  return first->finished;
}

etcd::Durations MetricsHistory::RecentDurations(etcd::Durations etcd::MemberMetrics::*field) const {
  etcd::Durations found;
  int steps = 0;
  for (auto before = kept_.rbegin(); before != kept_.rend() && found.count < 3; ++before) {
    const Interval interval = Since(*before);
    if (++steps > 2 && interval.span > kRecentMax) break;
    found = interval.now.*field - interval.before.*field;
    if (found.slow >= 2) break;  // older readings may be from before the disk became slow
  }
  return found;
}

std::optional<MemoryGrowth> MetricsHistory::SteepMemoryGrowth() const {
  const std::optional<Interval> longest = Longest();
  if (!longest) return std::nullopt;
  const double from = longest->before.resident_bytes;
  const double to = longest->now.resident_bytes;
  if (!(to >= 2 * from && to - from >= kSteepBytes)) return std::nullopt;
  return MemoryGrowth{.from_bytes = from, .to_bytes = to, .at = kept_.back().finished};
}

}  // namespace warden::diagnosis
