// Ends a download that has stopped making progress. A deadline cannot do this, because a large file
// may take hours, and rclone's own timeout does not end `rclone cat` if the server is silent.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <stop_token>
#include <thread>

#include "exporter/base/clock.h"
#include "exporter/base/result.h"

namespace warden::offsite {

inline constexpr Seconds kStallLimit{60};

class StallGuard {
 public:
  // `progress` is called from another thread. Any change of its result counts as progress.
  StallGuard(const Deadline& deadline, std::function<std::uint64_t()> progress,
             Milliseconds limit = kStallLimit);

  // The deadline for the download. It is also stopped by a stall.
  Deadline deadline() const { return {.at = at_, .stop = stop_.get_token()}; }
  // Turns the cancellation that a stall has caused into kUnavailable.
  Status Explain(const Status& result) const;

 private:
  const SteadyTime at_;
  const Milliseconds limit_;
  std::stop_source stop_;
  std::atomic<bool> has_stalled_ = false;
  std::stop_callback<std::function<void()>> forward_stop_;
  std::jthread watcher_;  // last, because it uses the other members
};

}  // namespace warden::offsite
