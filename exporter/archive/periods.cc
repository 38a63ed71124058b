#include "exporter/archive/periods.h"

#include <algorithm>
#include <utility>

namespace warden::archive {
namespace {

// Smaller clock steps are within the uncertainty that every timestamp has anyway.
constexpr Seconds kClockStepMin{2};
// Bounds the size of a chain's record. Beyond this number, the two oldest periods are joined.
constexpr std::size_t kPeriodsMax = 500;
constexpr std::size_t kWaitingPulsesMax = 1'000;

Nanoseconds OffsetOf(WallTime wall, SteadyTime steady) {
  return wall.time_since_epoch() - steady.time_since_epoch();
}

}  // namespace

PeriodTracker::PeriodTracker(const Clock& clock, std::vector<Period> periods, std::int64_t newest)
    : clock_(&clock),
      periods_(std::move(periods)),
      newest_(newest),
      offset_(OffsetOf(clock.Now(), clock.Steady())) {
  EndPeriod();
  // Across a restart, only a backward clock step can be distinguished from downtime.
  if (!periods_.empty() && periods_.back().to - next_.from > kClockStepMin) {
    next_.clock_step = std::chrono::round<Seconds>(next_.from - periods_.back().to).count();
  } else if (!periods_.empty() && !periods_.back().is_inexact &&
             periods_.back().last_revision == newest) {
    // A restart only pauses the watch, so the period continues unless a revision is late.
    is_open_ = true;
    confirmed_ = next_since_ - (next_.from - periods_.back().to);
  }
}

void PeriodTracker::EndPeriod() {
  is_open_ = false;
  next_.from = clock_->Now();
  next_.first_revision = newest_;
  next_since_ = clock_->Steady();
}

void PeriodTracker::CheckClock() {
  const Nanoseconds offset = OffsetOf(clock_->Now(), clock_->Steady());
  const Nanoseconds step = offset - std::exchange(offset_, offset);
  if (std::chrono::abs(step) <= kClockStepMin) return;
  next_.clock_step += std::chrono::round<Seconds>(step).count();
  confirmed_.reset();
  EndPeriod();
}

void PeriodTracker::BeginPeriod() {
  if (periods_.size() >= kPeriodsMax) {
    periods_[1].from = std::min(periods_[0].from, periods_[1].from);
    periods_[1].first_revision = periods_[0].first_revision;
    periods_[1].is_inexact = true;
    periods_.erase(periods_.begin());
  }
  next_.to = next_.from;
  next_.last_revision = next_.first_revision;
  periods_.push_back(std::exchange(next_, {}));
  is_open_ = true;
  ++begun_;
}

void PeriodTracker::ApplyPulses() {
  for (; !pulses_.empty() && pulses_.front().revision <= newest_; pulses_.pop_front()) {
    const Pulse& pulse = pulses_.front();
    if (std::chrono::abs(OffsetOf(pulse.at, pulse.steady) - offset_) > kClockStepMin) continue;
    confirmed_ = pulse.steady;
    if (!is_open_ && pulse.steady < next_since_) continue;
    if (!is_open_) BeginPeriod();
    begun_ = std::max<std::size_t>(begun_, 1);
    Period& period = periods_.back();
    period.to = std::max(period.to, pulse.at);
    period.last_revision = std::max(period.last_revision, pulse.revision);
  }
}

void PeriodTracker::Add(const Pulse& pulse) {
  CheckClock();
  if (pulses_.size() < kWaitingPulsesMax) pulses_.push_back(pulse);
  ApplyPulses();
}

bool PeriodTracker::Arrive(std::int64_t revision) {
  if (revision <= newest_) return true;  // it existed before the chain began
  CheckClock();
  const bool is_late = !confirmed_ || clock_->Steady() - *confirmed_ > kTimeDoubtMax;
  newest_ = revision;
  if (is_late) EndPeriod();
  ApplyPulses();
  return is_late;
}

std::optional<SteadyTime> PeriodTracker::waiting_since() const {
  return pulses_.empty() ? std::nullopt : std::optional(pulses_.front().steady);
}

void PeriodTracker::ForgetUntil(std::int64_t revision) {
  while (periods_.size() > 1 && periods_.front().last_revision < revision) {
    periods_.erase(periods_.begin());
  }
}

}  // namespace warden::archive
