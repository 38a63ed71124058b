#include "exporter/disk/turn_queue.h"

#include <algorithm>
#include <tuple>

namespace warden::disk {
namespace {

struct WaitLimits {
  // A job that has run for this long may be hung, and no longer blocks. The next one blocks again,
  // so a queue behind a hung job still drains one by one.
  Seconds per_job;
  Seconds total;
};

WaitLimits WaitLimitsOf(Urgency urgency) {
  if (urgency == Urgency::kUrgent) return {Seconds(2), Seconds(5)};
  if (urgency == Urgency::kScheduled) return {Seconds(60), Seconds(300)};
  return {Seconds(300), Seconds(600)};
}

}  // namespace

TurnQueue::Ticket TurnQueue::Join(std::uint64_t device, Urgency urgency, SteadyTime now,
                                  Nanoseconds wait_max) {
  const MutexLock lock(mutex_);
  entries_.emplace(++last_, Entry{device, urgency, now, wait_max, std::nullopt});
  return last_;
}

void TurnQueue::MakeUrgent(Ticket ticket) {
  const MutexLock lock(mutex_);
  entries_.at(ticket).urgency = Urgency::kUrgent;
}

bool TurnQueue::TryStart(Ticket ticket, SteadyTime now) {
  const MutexLock lock(mutex_);
  Entry& own = entries_.at(ticket);
  const WaitLimits limits = WaitLimitsOf(own.urgency);
  const auto blocks = [&](const auto& each) {
    const Entry& other = each.second;
    if (other.device != own.device) return false;
    if (other.started) return now - *other.started < limits.per_job;
    return std::tie(other.urgency, each.first) < std::tie(own.urgency, ticket);
  };
  const bool can_wait = now - own.joined < std::min<Nanoseconds>(limits.total, own.wait_max);
  if (can_wait && std::ranges::any_of(entries_, blocks)) return false;
  own.started = now;
  return true;
}

void TurnQueue::Leave(Ticket ticket) {
  const MutexLock lock(mutex_);
  entries_.erase(ticket);
}

}  // namespace warden::disk
