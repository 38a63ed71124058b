// Tracks the periods in which every change has a reliable timestamp, as --at-time requires.
//
// etcd does not record times. A revision was written after the last linearizable read that did not
// see it, and before the watch delivered it. If those times are close, the arrival time serves as
// its timestamp. Otherwise the revision is "late" and ends the period, as does a clock step.
//
// For example, a read sees revision 100 at 12:00:00. If revision 101 arrives at 12:00:01, it gets
// that time. If the connection drops and it arrives at 12:05:00, the state at 12:03:00 is unknown.
// Both revisions can still be restored with --at-revision.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/record.h"

namespace warden::archive {

// A revision is late if its time is more uncertain than this.
inline constexpr Milliseconds kTimeDoubtMax{2'500};

struct Period {
  WallTime from{};
  WallTime to{};
  std::int64_t first_revision = 0;  // the newest revision at `from`
  std::int64_t last_revision = 0;   // the newest revision at `to`
  // The clock step between the previous period and this one, in seconds.
  std::int64_t clock_step = 0;
  // The period may contain late revisions: it is from an earlier release, or two periods were
  // joined.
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

// The revision that a linearizable read returned, and when that read started.
struct Pulse {
  std::int64_t revision = 0;
  WallTime at{};
  SteadyTime steady{};
};

// Not thread-safe.
class PeriodTracker {
 public:
  // Resumes after `periods`. `newest` is the last revision received. `clock` must outlive the
  // tracker.
  PeriodTracker(const Clock& clock, std::vector<Period> periods, std::int64_t newest);

  // Pulses must be added in order, and come from the same timeline as the watch.
  void Add(const Pulse& pulse);
  // Records that the watch has just delivered this revision, and returns whether it is late.
  bool Arrive(std::int64_t revision);
  // Returns the start of the oldest pulse whose revision has not been delivered yet, if any.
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
  bool is_open_ = false;  // whether the last period is still growing
  Period next_;           // how the next period begins
  SteadyTime next_since_{};
  std::int64_t newest_ = 0;
  std::deque<Pulse> pulses_;
  std::optional<SteadyTime> confirmed_;  // no revision above `newest_` existed at that time
  Nanoseconds offset_{};                 // the wall clock minus the steady clock
};

}  // namespace warden::archive
