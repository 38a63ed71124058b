#include "exporter/base/local_socket.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>

#include <array>

#include "exporter/base/posix_file.h"

namespace warden {
namespace {

constexpr std::size_t kLocalRequestBytesMax = 4096;
constexpr std::size_t kLocalReplyBytesMax = 64UL << 20;
constexpr Seconds kLocalClientTimeout{30};
constexpr int kLocalSocketCheckMilliseconds = 2000;

Status BindPrivately(const Socket& socket, const Files::Path& path) {
  // Linux gives the file the mode of the unbound socket, so it is never open to other users.
  if (::fchmod(socket.get(), 0600) < 0 || !socket.BindUnix(path.native()))
    return SystemError("create", path);
  return {};
}

// Without its file, clients would take the server for stopped. A socket can be bound only once, so
// a new one takes over the listener's descriptor.
Status RecreateIfDeleted(const Socket& listener, const Files::Path& path) {
  struct stat info = {};
  if (::lstat(path.c_str(), &info) == 0 || errno != ENOENT) return {};
  const Socket fresh(AF_UNIX, SOCK_STREAM);
  WARDEN_RETURN_IF_ERROR(BindPrivately(fresh, path));
  if (::listen(fresh.get(), SOMAXCONN) < 0 || ::dup3(fresh.get(), listener.get(), O_CLOEXEC) < 0)
    return SystemError("listen on", path);
  return {};
}

Status SendLocalMessage(const Socket& socket, std::string_view bytes, const Deadline& deadline) {
  WARDEN_RETURN_IF_ERROR(socket.Send(bytes, deadline));
  ::shutdown(socket.get(), SHUT_WR);
  return {};
}

Result<std::string> ReceiveLocalMessage(const Socket& socket, std::size_t bytes_max,
                                        const Deadline& deadline) {
  std::string message;
  std::array<char, 1 << 14> buffer{};
  while (message.size() <= bytes_max) {
    WARDEN_ASSIGN_OR_RETURN(const std::size_t count, socket.Receive(buffer, deadline));
    if (count == 0) return message;
    message.append(buffer.data(), count);
  }
  return Status(Code::kResourceExhausted, "the message is too large");
}

}  // namespace

Result<std::unique_ptr<LocalServer>> LocalServer::Start(const Files::Path& path, Handler handler) {
  auto server = std::make_unique<LocalServer>();
  const Socket& listener = server->listener_;
  WARDEN_RETURN_IF_ERROR(BindPrivately(listener, path));
  server->path_ = path;
  if (::listen(listener.get(), SOMAXCONN) < 0) return SystemError("listen on", path);
  server->handler_ = std::move(handler);
  server->acceptor_ = std::jthread(std::bind_front(&LocalServer::Accept, server.get()));
  return server;
}

LocalServer::~LocalServer() {
  acceptor_.request_stop();
  ::shutdown(listener_.get(), SHUT_RDWR);  // wakes poll and accept4
  // The acceptor must end first, or it could create the file again.
  if (acceptor_.joinable()) acceptor_.join();
  if (!path_.empty()) ::unlink(path_.c_str());
}

void LocalServer::Accept(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    pollfd wanted{.fd = listener_.get(), .events = POLLIN, .revents = 0};
    if (::poll(&wanted, 1, kLocalSocketCheckMilliseconds) == 0) {
      RecreateIfDeleted(listener_, path_).IgnoreError("its directory may be back later");
      continue;
    }
    const auto client = std::make_shared<Socket>(
        ::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
    if (client->get() < 0) {
      Pause(Milliseconds(100), stop);  // do not spin while the process is out of descriptors
      continue;
    }
    workers_.RunAfter({}, [this, client](const std::stop_token& cancel) {
      const Deadline deadline{.at = SystemClock().Steady() + kLocalClientTimeout, .stop = cancel};
      const auto request = ReceiveLocalMessage(*client, kLocalRequestBytesMax, deadline)
                               .IgnoreError("the client reports the missing reply");
      if (!request) return;
      SendLocalMessage(*client, handler_(*request), deadline).IgnoreError("the client has left");
    });
  }
}

Result<unsigned> LocalClient::Connect(const Files::Path& path) const {
  // A symbolic link could lead root to the socket of another program.
  struct stat info = {};
  if (::lstat(path.c_str(), &info) < 0) return SystemError("stat", path);
  if (!S_ISSOCK(info.st_mode)) return Status(Code::kNotFound, path.string() + " is not a socket");
  if (!socket_.ConnectUnix(path.native())) {
    if (errno == ECONNREFUSED) return SystemError("connect to", path).WithCode(Code::kNotFound);
    return SystemError("connect to", path);
  }
  ucred peer{};
  socklen_t size = sizeof(peer);
  if (::getsockopt(socket_.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) < 0)
    return SystemError("identify the owner of", path);
  return peer.uid;
}

Result<std::string> LocalClient::Ask(std::string_view request, const Deadline& deadline) const {
  WARDEN_RETURN_IF_ERROR(SendLocalMessage(socket_, request, deadline));
  return ReceiveLocalMessage(socket_, kLocalReplyBytesMax, deadline);
}

}  // namespace warden
