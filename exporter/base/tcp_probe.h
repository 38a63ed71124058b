// Connects to an address, or finds out only whether a server listens there.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "exporter/base/clock.h"
#include "exporter/base/resolver.h"
#include "exporter/base/result.h"
#include "exporter/base/socket.h"

namespace warden {

enum class TcpAnswer {
  kAccepted,  // by one of the host's addresses
  kRefused,   // by all of them: the machine is there and says that nobody listens
  // Neither: no answer until the deadline, no way there, no such address family here. The machine
  // may be off, and it may as well serve others while this one's own network is down.
  kSilent,
};

// A machine that is off is asked until the deadline; so give it a short one. Fails, as Resolver
// does, if the name has no address, with kCancelled at a stop, and with kUnknown if the system
// cannot make a connection at all. `host` is a name or an address without brackets. Thread-safe.
Result<TcpAnswer> AskTcp(Resolver& resolver, const std::string& host, std::uint16_t port,
                         const Deadline& deadline);

// The same, but keeps the connection, whose socket does not block.
struct TcpConnection {
  TcpAnswer answer = TcpAnswer::kSilent;
  std::unique_ptr<Socket> socket;  // null unless the connection was accepted
};
Result<TcpConnection> ConnectTcp(Resolver& resolver, const std::string& host, std::uint16_t port,
                                 const Deadline& deadline);

}  // namespace warden
