#include "exporter/base/socket.h"

#include <netinet/in.h>
#include <poll.h>
#include <sys/un.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <system_error>

namespace warden {
namespace {

bool CallWithUnixAddress(int (*call)(int, const sockaddr*, socklen_t), int fd,
                         std::string_view path) {
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  if (path.size() >= sizeof(address.sun_path)) {
    errno = ENAMETOOLONG;
    return false;
  }
  path.copy(static_cast<char*>(address.sun_path), path.size());
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size());
  return fd >= 0 && call(fd, reinterpret_cast<const sockaddr*>(&address), size) == 0;
}

sockaddr_in ToIpv4(const IpAddress& address) {
  sockaddr_in ipv4{.sin_family = AF_INET, .sin_port = 0, .sin_addr = {}, .sin_zero = {}};
  std::memcpy(&ipv4.sin_addr, &address.at(kIpv4PrefixBits / 8), sizeof(ipv4.sin_addr));
  return ipv4;
}

sockaddr_in6 ToIpv6(const IpAddress& address) {
  sockaddr_in6 ipv6{};
  ipv6.sin6_family = AF_INET6;
  std::memcpy(&ipv6.sin6_addr, address.data(), address.size());
  return ipv6;
}

Status SocketTimeout() {
  return {Code::kDeadlineExceeded, "the server did not respond in time"};
}

// The kernel accepts only an address of this host as the source of multicast packets.
bool HasNoInterface(const sockaddr_in& address) {
  const Socket socket(AF_INET, SOCK_DGRAM);
  const in_addr& source = address.sin_addr;
  return ::setsockopt(socket.get(), IPPROTO_IP, IP_MULTICAST_IF, &source, sizeof(source)) < 0 &&
         errno == EADDRNOTAVAIL;
}

// An address of this host is its own source address (RFC 6724, rule 1). Connecting a UDP socket
// sends no packet.
bool HasNoInterface(const sockaddr_in6& address) {
  if (IN6_IS_ADDR_UNSPECIFIED(&address.sin6_addr)) return false;
  const Socket socket(AF_INET6, SOCK_DGRAM);
  if (::connect(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) < 0)
    return errno == ENETUNREACH || errno == EHOSTUNREACH || errno == EADDRNOTAVAIL;
  sockaddr_in6 source{};
  socklen_t size = sizeof(source);
  return ::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&source), &size) == 0 &&
         std::memcmp(&source.sin6_addr, &address.sin6_addr, sizeof(in6_addr)) != 0;
}

}  // namespace

bool Socket::BindUnix(std::string_view path) const {
  return CallWithUnixAddress(::bind, fd_, path);
}

bool Socket::ConnectUnix(std::string_view path) const {
  return CallWithUnixAddress(::connect, fd_, path);
}

Status Socket::Await(short events, const Deadline& deadline) const {
  constexpr Milliseconds kStopInterval{50};  // between two looks at a stop request
  while (!deadline.stop.stop_requested()) {
    const Nanoseconds left = deadline.at - SystemClock().Steady();
    const Milliseconds wait =
        std::clamp(std::chrono::ceil<Milliseconds>(left), Milliseconds(0), kStopInterval);
    pollfd wanted{.fd = fd_, .events = events, .revents = 0};
    // Look once more after the deadline: the answer may have come while this thread did not run.
    if (::poll(&wanted, 1, static_cast<int>(wait.count())) > 0) return {};
    if (left <= Nanoseconds::zero()) return SocketTimeout();
  }
  return {Code::kCancelled, "stopped"};
}

Status Socket::Send(std::string_view bytes, const Deadline& deadline) const {
  while (!bytes.empty()) {
    WARDEN_RETURN_IF_ERROR(Await(POLLOUT, deadline));
    const ssize_t sent = ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent < 0 && errno != EAGAIN && errno != EINTR) return SocketFailure();
    if (sent > 0) bytes.remove_prefix(static_cast<std::size_t>(sent));
  }
  return {};
}

Result<std::size_t> Socket::Receive(std::span<char> buffer, const Deadline& deadline) const {
  while (true) {
    WARDEN_RETURN_IF_ERROR(Await(POLLIN, deadline));
    // A server that never stops sending must not outlast the deadline.
    if (SystemClock().Steady() > deadline.at + Seconds(1)) return SocketTimeout();
    const ssize_t received = ::recv(fd_, buffer.data(), buffer.size(), 0);
    if (received >= 0) return static_cast<std::size_t>(received);
    if (errno != EAGAIN && errno != EINTR) return SocketFailure();
  }
}

Status SocketFailure() {
  return {Code::kUnavailable, std::generic_category().message(errno)};
}

BindResult TryBind(const IpAddress& address, std::uint16_t port) {
  sockaddr_in ipv4 = ToIpv4(address);
  sockaddr_in6 ipv6 = ToIpv6(address);
  ipv4.sin_port = ipv6.sin6_port = htons(port);
  const Socket socket(IsIpv4(address) ? AF_INET : AF_INET6, SOCK_STREAM);
  // With this option, only a listener conflicts, and a server that is starting can still bind.
  const int reuses = 1;
  ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &reuses, sizeof(reuses));
  const int bound = IsIpv4(address)
                        ? ::bind(socket.get(), reinterpret_cast<sockaddr*>(&ipv4), sizeof(ipv4))
                        : ::bind(socket.get(), reinterpret_cast<sockaddr*>(&ipv6), sizeof(ipv6));
  if (bound == 0) return BindResult::kFree;
  if (errno == EADDRINUSE) return BindResult::kInUse;
  return errno == EADDRNOTAVAIL ? BindResult::kNoAddress : BindResult::kUnknown;
}

bool IsForeignAddress(const IpAddress& address) {
  const BindResult bound = TryBind(address, 0);
  if (bound != BindResult::kFree) return bound == BindResult::kNoAddress;
  // With ip_nonlocal_bind, which is common next to keepalived, any address can be bound.
  // getifaddrs would need netlink, which the systemd unit forbids.
  return IsIpv4(address) ? HasNoInterface(ToIpv4(address)) : HasNoInterface(ToIpv6(address));
}

}  // namespace warden
