#include "exporter/http/self_check.h"

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <memory>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "exporter/base/ip_address.h"
#include "exporter/base/socket.h"
#include "exporter/http/listen.h"

namespace warden::http {
namespace {

using Addresses = std::unique_ptr<addrinfo, decltype(&freeaddrinfo)>;

Addresses ParseNumeric(const std::string& host, int port) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV;
  addrinfo* list = nullptr;
  const int failure = getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &list);
  return {failure == 0 ? list : nullptr, freeaddrinfo};
}

// As PrepareListener chooses: the first address of a name, IPv4 preferred.
Result<Addresses> FindListener(Resolver& resolver, const std::string& host, int port,
                               const Deadline& deadline) {
  Addresses numeric = ParseNumeric(host.empty() ? "127.0.0.1" : host, port);
  if (numeric != nullptr) return numeric;
  WARDEN_ASSIGN_OR_RETURN(const std::vector<IpAddress> addresses,
                          resolver.Resolve(host, deadline.at));
  const auto v4 = std::ranges::find_if(addresses, IsIpv4);
  numeric = ParseNumeric(FormatIpAddress(v4 == addresses.end() ? addresses.front() : *v4), port);
  if (numeric != nullptr) return numeric;
  return Status(Code::kInternal, "the address cannot be read");
}

Status SystemFailure(std::string_view action) {
  return {Code::kUnavailable, std::string(action) + ": " + std::generic_category().message(errno)};
}

Status Await(const Socket& socket, short events, const Deadline& deadline) {
  const SocketWait waited = socket.Await(events, deadline);
  if (waited == SocketWait::kReady) return {};
  if (waited == SocketWait::kStopped) return {Code::kCancelled, "stopped"};
  return {Code::kDeadlineExceeded, "the daemon did not accept the connection in time"};
}

Status Knock(const addrinfo& address, const Deadline& deadline) {
  const Socket socket(address.ai_family, SOCK_STREAM | SOCK_NONBLOCK);
  if (socket.get() < 0) return SystemFailure("make a socket");
  if (connect(socket.get(), address.ai_addr, address.ai_addrlen) != 0 && errno != EINPROGRESS) {
    return SystemFailure("connect");
  }
  WARDEN_RETURN_IF_ERROR(Await(socket, POLLOUT, deadline));
  int failure = 0;
  socklen_t size = sizeof(failure);
  if (getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &failure, &size) != 0) failure = errno;
  if (failure == 0 && shutdown(socket.get(), SHUT_WR) != 0) failure = errno;
  errno = failure;
  if (failure != 0) return SystemFailure("connect");
  return Await(socket, POLLIN, deadline);
}

}  // namespace

Status CheckAnswers(Resolver& resolver, std::string_view listen_address, int port,
                    const Deadline& deadline) {
  const std::string context = "check the daemon at " + std::string(listen_address);
  const Result<ListenAddress> listener = ParseListenAddress(listen_address);
  if (!listener.ok()) return listener.error().WithContext(context);
  const Result<Addresses> address = FindListener(resolver, listener->host, port, deadline);
  if (!address.ok()) return address.error().WithContext(context);
  return Knock(**address, deadline).WithContext(context);
}

}  // namespace warden::http
