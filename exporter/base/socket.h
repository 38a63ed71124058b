// A socket that is closed with the object and that other programs do not inherit.
#pragma once

#include <sys/socket.h>
#include <unistd.h>

#include "exporter/base/clock.h"
#include "exporter/base/ip_address.h"

namespace warden {

enum class SocketWait { kReady, kTimedOut, kStopped };

class Socket {
 public:
  // As socket(2) takes them. errno says why there is none, if `get` is negative.
  Socket(int family, int type) : fd_(::socket(family, type | SOCK_CLOEXEC, 0)) {}
  ~Socket() {
    if (fd_ >= 0) ::close(fd_);
  }
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;
  int get() const { return fd_; }
  // Waits for one of the `events` of poll(2) until the deadline or its stop request. An error of
  // the socket also gives kReady.
  SocketWait Await(short events, const Deadline& deadline) const;

 private:
  const int fd_;
};

// Only an address of this machine can be bound.
bool IsForeignAddress(const IpAddress& address);

}  // namespace warden
