#include "exporter/base/service_manager.h"

#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <limits>
#include <system_error>

#include "exporter/base/environment.h"
#include "exporter/base/number.h"
#include "exporter/base/socket.h"
#include "exporter/base/text.h"

namespace warden {
namespace {

constexpr timeval kPatience{.tv_sec = 1, .tv_usec = 0};

std::int64_t ToMicroseconds(Nanoseconds duration) {
  return std::chrono::duration_cast<std::chrono::microseconds>(duration).count();
}

Status SystemFailure() {
  return {Code::kUnavailable,
          "tell the service manager: " + std::generic_category().message(errno)};
}

}  // namespace

ServiceManager ServiceManager::FromEnvironment() {
  std::string socket = TakeVariable("NOTIFY_SOCKET");
  constexpr std::int64_t kMax = std::numeric_limits<std::int64_t>::max() / 1000;
  const std::int64_t watchdog =
      ParseNumberIn<std::int64_t>(TakeVariable("WATCHDOG_USEC"), 0, kMax).value_or(0);
  // The variables may have been meant for a process that started us.
  const std::string pid = TakeVariable("WATCHDOG_PID");
  const bool ours = pid.empty() || ParseNumber<pid_t>(pid) == ::getpid();
  const bool wanted = !socket.empty() && ours;
  return {std::move(socket), std::chrono::microseconds(wanted ? watchdog : 0)};
}

Status ServiceManager::Ready(std::string_view status) const {
  return Tell({"READY=1", "STATUS=" + ToSingleLine(status)});
}

Status ServiceManager::Reloading(SteadyTime now) const {
  // The steady clock is CLOCK_MONOTONIC, of which the protocol speaks.
  return Tell({"RELOADING=1",
               "MONOTONIC_USEC=" + std::to_string(ToMicroseconds(now.time_since_epoch())),
               "STATUS=reading the configuration again"});
}

Status ServiceManager::Stopping() const {
  return Tell({"STOPPING=1", "STATUS=shutting down"});
}

Status ServiceManager::Alive() const {
  return Tell({"WATCHDOG=1"});
}

Status ServiceManager::Say(std::string_view status) const {
  return Tell({"STATUS=" + ToSingleLine(status)});
}

Status ServiceManager::Tell(std::initializer_list<std::string> lines) const {
  if (!listens()) return {};
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if ((socket_[0] != '/' && socket_[0] != '@') || socket_.size() >= sizeof(address.sun_path)) {
    return {Code::kInvalidArgument,
            "tell the service manager: NOTIFY_SOCKET is not a path: " + ToSingleLine(socket_)};
  }
  std::memcpy(address.sun_path, socket_.data(), socket_.size());
  const bool abstract = socket_[0] == '@';
  if (abstract) address.sun_path[0] = '\0';
  // A path ends with a zero, a name in the abstract namespace with the address.
  const std::size_t size =
      offsetof(sockaddr_un, sun_path) + socket_.size() + static_cast<std::size_t>(!abstract);

  const Socket socket(AF_UNIX, SOCK_DGRAM);
  if (socket.get() < 0) return SystemFailure();
  ::setsockopt(socket.get(), SOL_SOCKET, SO_SNDTIMEO, &kPatience, sizeof(kPatience));
  const std::string text = Join(lines, "\n") + "\n";
  const ssize_t sent =
      ::sendto(socket.get(), text.data(), text.size(), MSG_NOSIGNAL,
               reinterpret_cast<const sockaddr*>(&address), static_cast<socklen_t>(size));
  return sent < 0 ? SystemFailure() : Status();
}

std::string CredentialName(const std::filesystem::path& path) {
  std::string name = path.relative_path().string();
  std::ranges::replace(name, '/', '_');
  return name;
}

std::filesystem::path PreferCredential(const std::filesystem::path& path) {
  const std::filesystem::path directory = GetVariable("CREDENTIALS_DIRECTORY");
  if (directory.empty() || path.empty()) return path;
  const std::filesystem::path copy = directory / CredentialName(path);
  return ::access(copy.c_str(), F_OK) == 0 ? copy : path;
}

}  // namespace warden
