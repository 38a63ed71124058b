// Finds the periods in which the time of each change is known.
//
// etcd records no times. A revision was written before it arrives over the watch, and after the
// last linearizable read that did not see it. If these two times are close, the time of arrival
// counts as the time of the write. Otherwise the revision is late, and the period ends. A step of
// the wall clock ends the period, too.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/record.h"

namespace warden::archive {

// A revision whose time is known less exactly is late.
inline constexpr Milliseconds kTimeDoubtMax{2'500};

struct Period {
  WallTime from{};
  WallTime to{};
  std::int64_t first_revision = 0;  // the newest revision at `from`
  std::int64_t last_revision = 0;   // the newest revision at `to`
  // By how many seconds the clock was set between the previous period and this period.
  std::int64_t clock_step = 0;
  // The period may contain late revisions: an earlier version wrote it, or it joins two periods.
  bool is_inexact = false;

  bool Contains(WallTime time) const { return from <= time && time <= to; }
  void ListFields(RecordFields& fields) {
    fields("from", from);
    fields("to", to);
    fields("first_revision", first_revision);
    fields("last_revision", last_revision);
    fields("clock_step_seconds", clock_step);
    fields("inexact", is_inexact);
  }
};

// The answer to a linearizable read, and when the read began.
struct Pulse {
  std::int64_t revision = 0;
  WallTime at{};
  SteadyTime steady{};
};

// For one thread.
class PeriodTracker {
 public:
  // Continues after `periods`. `newest` is the newest revision that has arrived. `clock` outlives
  // the tracker.
  PeriodTracker(const Clock& clock, std::vector<Period> periods, std::int64_t newest);

  // Pulses must come in their order, and from the history that the watch follows.
  void Add(const Pulse& pulse);
  // Returns whether the revision, which has just arrived, is late.
  bool Arrive(std::int64_t revision);
  // When the oldest pulse began whose revision has not arrived; nullopt: all have arrived.
  std::optional<SteadyTime> waiting_since() const;
  void ForgetPulses() { pulses_.clear(); }
  // Drops the periods that end before this revision, except the newest period.
  void ForgetUntil(std::int64_t revision);

  const std::vector<Period>& periods() const { return periods_; }
  // How many periods this tracker has begun or continued.
  std::size_t begun() const { return begun_; }

 private:
  void CheckClock();
  void EndPeriod();
  void ApplyPulses();
  void BeginPeriod();

  const Clock* clock_;
  std::vector<Period> periods_;
  std::size_t begun_ = 0;
  bool is_open_ = false;  // the last period grows
  Period next_;           // how the next period begins
  SteadyTime next_since_{};
  std::int64_t newest_ = 0;
  std::deque<Pulse> pulses_;
  std::optional<SteadyTime> confirmed_;  // no revision above `newest_` existed at that time
  Nanoseconds offset_{};                 // of the wall clock from the steady clock
};

}  // namespace warden::archive
