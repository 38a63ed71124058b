// A socket that is closed with the object and that other programs do not inherit.
#pragma once

#include <sys/socket.h>
#include <unistd.h>

#include <cstdint>
#include <span>

#include "exporter/base/clock.h"
#include "exporter/base/ip_address.h"

namespace warden {

class Socket {
 public:
  // As socket(2) takes them. errno says why there is none, if `get` is negative.
  Socket(int family, int type) : fd_(::socket(family, type | SOCK_CLOEXEC, 0)) {}
  explicit Socket(int fd) : fd_(fd) {}
  ~Socket() {
    if (fd_ >= 0) ::close(fd_);
  }
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;
  int get() const { return fd_; }
  // Both set errno if they fail. A leading zero byte selects the abstract namespace.
  bool BindUnix(std::string_view path) const;
  bool ConnectUnix(std::string_view path) const;
  // Waits for one of the `events` of poll(2), or for an error of the socket. Fails with
  // kDeadlineExceeded or kCancelled.
  Status Await(short events, const Deadline& deadline) const;
  // For a non-blocking socket. Send raises no SIGPIPE, and Receive returns 0 at the end.
  Status Send(std::string_view bytes, const Deadline& deadline) const;
  Result<std::size_t> Receive(std::span<char> buffer, const Deadline& deadline) const;

 private:
  const int fd_;
};

// kUnavailable, with the text of errno.
Status SocketFailure();

// Whether the address is known not to belong to this host.
bool IsForeignAddress(const IpAddress& address);

// Whether a server could listen there. It neither connects nor listens, so no server notices.
enum class BindResult { kFree, kInUse, kNoAddress, kUnknown };
BindResult TryBind(const IpAddress& address, std::uint16_t port);

}  // namespace warden
