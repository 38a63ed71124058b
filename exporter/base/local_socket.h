// Requests over a Unix socket. Each side sends one message, and ends it by shutting down its write
// side.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "exporter/base/files.h"
#include "exporter/base/socket.h"
#include "exporter/base/task_pool.h"

namespace warden {

class LocalServer {
 public:
  using Handler = std::function<std::string(const std::string& request)>;  // must be thread-safe

  // Creates the socket with mode 0600. The destructor removes it, and waits for running handlers.
  static Result<std::unique_ptr<LocalServer>> Start(const Files::Path& path, Handler handler);
  ~LocalServer();

 private:
  void Accept(const std::stop_token& stop);

  Files::Path path_;
  Handler handler_;
  const Socket listener_{AF_UNIX, SOCK_STREAM};
  TaskPool workers_{4};
  std::jthread acceptor_;
};

// Not thread-safe.
class LocalClient {
 public:
  // Returns the server's user id, as the kernel reports it, or kNotFound if nothing listens.
  Result<unsigned> Connect(const Files::Path& path) const;
  Result<std::string> Ask(std::string_view request, const Deadline& deadline) const;

 private:
  const Socket socket_{AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK};
};

}  // namespace warden
