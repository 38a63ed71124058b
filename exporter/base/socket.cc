#include "exporter/base/socket.h"

#include <netinet/in.h>
#include <poll.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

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

bool IsForeignAddress(const IpAddress& address) {
  sockaddr_in ipv4{.sin_family = AF_INET, .sin_port = 0, .sin_addr = {}, .sin_zero = {}};
  sockaddr_in6 ipv6{};
  ipv6.sin6_family = AF_INET6;
  std::memcpy(&ipv4.sin_addr, &address.at(kIpv4PrefixBits / 8), sizeof(ipv4.sin_addr));
  std::memcpy(&ipv6.sin6_addr, address.data(), address.size());
  const Socket socket(IsIpv4(address) ? AF_INET : AF_INET6, SOCK_DGRAM);
  const int bound = IsIpv4(address)
                        ? ::bind(socket.get(), reinterpret_cast<sockaddr*>(&ipv4), sizeof(ipv4))
                        : ::bind(socket.get(), reinterpret_cast<sockaddr*>(&ipv6), sizeof(ipv6));
  return bound < 0 && errno == EADDRNOTAVAIL;
}

}  // namespace warden
