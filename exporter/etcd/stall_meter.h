// Measures for how long this process did not run, as under a CPU limit or while it is swapped out.
// A timeout in such a period says nothing about the server.
#pragma once

#include <optional>

#include "exporter/base/clock.h"

namespace warden::etcd {

// Adds up how late a waiting thread wakes. Not thread-safe.
class StallMeter {
 public:
  static constexpr Milliseconds kInterval{100};

  // Call it at least every kInterval.
  void Tick(SteadyTime now) {
    if (due_ && now - *due_ >= kStallMin) total_ += now - *due_;
    due_ = now + kInterval;
  }
  Nanoseconds total() const { return total_; }

 private:
  // Shorter delays are normal on a busy host, and leave enough time to receive a response.
  static constexpr Milliseconds kStallMin{250};

  std::optional<SteadyTime> due_;
  Nanoseconds total_{};
};

}  // namespace warden::etcd
