// About five minutes of readings from one member's /metrics endpoint, and the rates and trends
// derived from them. etcd::MemberMetrics defines which of etcd's metrics a reading contains.
#pragma once

#include <deque>
#include <optional>
#include <string>

#include "exporter/base/clock.h"
#include "exporter/etcd/member_metrics.h"

namespace warden::diagnosis {

inline constexpr Seconds kTrailingSpan{120};

// Two readings of the same process.
struct Interval {
  const etcd::MemberMetrics& before;
  const etcd::MemberMetrics& now;
  Nanoseconds span{};

  double Increase(double etcd::MemberMetrics::*field) const { return now.*field - before.*field; }
  double Rate(double etcd::MemberMetrics::*field) const {
    return Increase(field) / ToSeconds(span);
  }
  etcd::CallMetrics Calls(const std::string& method) const;
};

// Tracks the sustained growth of a gauge, to detect leaks. Tracking starts over when the value
// drops by more than 5%, or has not risen by 5% for an hour.
struct Growth {
  double from = etcd::kAbsent;
  double now = etcd::kAbsent;
  double mark = etcd::kAbsent;  // the value after the last 5% rise
  SteadyTime since{};
  SteadyTime marked{};
  int rises = 0;
  double level = 0;  // the peak before a restart; reconnecting up to it is not a leak

  void Add(double value, SteadyTime at);
  // Starts over after a restart, keeping only `level`.
  void Reset();
  // Whether the last rise is recent, relative to how long the growth has lasted.
  bool Continues(SteadyTime at) const;

  void ListFields(RecordFields& fields);
};

// The resident memory of a process at two readings.
struct MemoryGrowth {
  double from_bytes = 0;
  double to_bytes = 0;
  SteadyTime at{};  // of the second reading

  void ListFields(RecordFields& fields);
};

// A restart of etcd discards the earlier readings, so an Interval never spans a counter reset.
// Copyable, and not thread-safe.
class MetricsHistory {
 public:
  // Records a successful or failed reading, unless it is older than the last attempt. A sample is
  // kept only if it was requested after the previous one had arrived.
  void Add(const etcd::MetricsReading& reading);
  // Adds the readings of `other` that are newer than the last successful one here.
  void Append(const MetricsHistory& other);

  const etcd::MetricsReading& attempt() const { return attempt_; }
  // Returns the last successful reading, or nullptr.
  const etcd::MetricsReading* last() const { return kept_.empty() ? nullptr : &kept_.back(); }

  // The next four intervals end at last(), and are nullopt if there are too few readings. This one
  // is the shortest that spans at least half a second.
  std::optional<Interval> Recent() const;
  // The whole history, provided that it spans at least four minutes.
  std::optional<Interval> Window() const;
  // The shortest interval of at least `span`, or else the whole history.
  std::optional<Interval> Trailing(Seconds span = kTrailingSpan) const;
  // The whole history.
  std::optional<Interval> Longest() const;
  // From the first to the last reading within this period.
  std::optional<Interval> Within(SteadyTime from, SteadyTime until) const;
  // Since when no Raft message has arrived from the peer. Requires last().
  SteadyTime SilentSince(std::uint64_t peer_id) const;
  // Since when proposals have been pending without any commit, or nullopt if none is pending or
  // failing now. Requires last().
  std::optional<SteadyTime> StalledSince() const;
  // The latest fsyncs or commits. Looks back about a minute, until it has three, or two slow ones.
  etcd::Durations RecentDurations(etcd::Durations etcd::MemberMetrics::*field) const;

  // How long the member has gone without an fsync, or without applying an entry. Requires last().
  Nanoseconds WithoutSync() const { return kept_.back().finished - synced_; }
  Nanoseconds WithoutApply() const { return kept_.back().finished - applied_; }

  // When each restart was first observed, oldest first.
  const std::deque<SteadyTime>& restarts() const { return restarts_; }
  // Records whether a new connection to the client port failed.
  void RecordPortState(bool is_closed, SteadyTime at);
  struct Period {
    SteadyTime from;
    SteadyTime until;

    void ListFields(RecordFields& fields);
  };
  // The period during which a previously open client port has not accepted new connections.
  const std::optional<Period>& closed() const { return closed_; }

  const Growth& watchers() const { return watchers_; }
  const Growth& leases() const { return leases_; }
  // Set if resident memory has at least doubled, and grown by 200 MB, within the history.
  std::optional<MemoryGrowth> SteepMemoryGrowth() const;
  // The same for the process before the last restart.
  const std::optional<MemoryGrowth>& growth_before_restart() const { return before_restart_; }

  void ListFields(RecordFields& fields);

 private:
  Interval Since(const etcd::MetricsReading& before) const;

  etcd::MetricsReading attempt_;
  std::deque<etcd::MetricsReading> kept_;  // successful readings, oldest first
  SteadyTime synced_{};
  SteadyTime applied_{};
  std::deque<SteadyTime> restarts_;
  std::optional<Period> closed_;
  Growth watchers_;
  Growth leases_;
  std::optional<MemoryGrowth> before_restart_;
};

}  // namespace warden::diagnosis
