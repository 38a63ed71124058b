// Decides which heavy job may use a disk next. It never blocks; heavy_job.h does the waiting.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "exporter/base/clock.h"
#include "exporter/base/mutex.h"

namespace warden::disk {

enum class Urgency {
  kUrgent,      // a backup that an alert, an operator or the archive asked for
  kScheduled,   // a scheduled backup
  kBackground,  // compression, packing and drills
};

// Jobs start by urgency, then in the order in which they joined. Thread-safe.
class TurnQueue {
 public:
  using Ticket = std::uint64_t;

  // `wait_max` can only shorten the limit that comes with the urgency.
  Ticket Join(std::uint64_t device, Urgency urgency, SteadyTime now,
              Nanoseconds wait_max = Nanoseconds::max()) WARDEN_EXCLUDES(mutex_);
  void MakeUrgent(Ticket ticket) WARDEN_EXCLUDES(mutex_);
  // Once this returns true, the job counts as running until it leaves.
  bool TryStart(Ticket ticket, SteadyTime now) WARDEN_EXCLUDES(mutex_);
  void Leave(Ticket ticket) WARDEN_EXCLUDES(mutex_);

 private:
  struct Entry {
    std::uint64_t device;
    Urgency urgency;
    SteadyTime joined;
    Nanoseconds wait_max;
    std::optional<SteadyTime> started;
  };

  Mutex mutex_;
  Ticket last_ WARDEN_GUARDED_BY(mutex_) = 0;
  std::map<Ticket, Entry> entries_ WARDEN_GUARDED_BY(mutex_);
};

}  // namespace warden::disk
