#include "exporter/base/socket.h"

#include <poll.h>

#include <algorithm>

namespace warden {

SocketWait Socket::Await(short events, const Deadline& deadline) const {
  constexpr Milliseconds kStopInterval{50};  // between two looks at a stop request
  while (!deadline.stop.stop_requested()) {
    const Nanoseconds left = deadline.at - SystemClock().Steady();
    const Milliseconds wait =
        std::clamp(std::chrono::ceil<Milliseconds>(left), Milliseconds(0), kStopInterval);
    pollfd wanted{.fd = fd_, .events = events, .revents = 0};
    // Look once more after the deadline: the answer may have come while this thread did not run.
    if (::poll(&wanted, 1, static_cast<int>(wait.count())) > 0) return SocketWait::kReady;
    if (left <= Nanoseconds::zero()) return SocketWait::kTimedOut;
  }
  return SocketWait::kStopped;
}

}  // namespace warden
