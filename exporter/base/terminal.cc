#include "exporter/base/terminal.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include "exporter/base/posix_file.h"

namespace warden {

bool ErrorsGoToTerminal() {
  return ::isatty(STDERR_FILENO) == 1;
}

bool OutputGoesToTerminal() {
  return ::isatty(STDOUT_FILENO) == 1;
}

std::size_t TerminalColumns() {
  for (const int descriptor : {STDOUT_FILENO, STDERR_FILENO}) {
    winsize size{};
    if (::ioctl(descriptor, TIOCGWINSZ, &size) == 0) return size.ws_col;
  }
  return 0;
}

Status WriteToStandardOutput(std::span<const std::byte> bytes) {
  while (!bytes.empty()) {
    const ssize_t written =
        RetryOnInterrupt([&] { return ::write(STDOUT_FILENO, bytes.data(), bytes.size()); });
    if (written < 0) return SystemError("write to", "standard output");
    bytes = bytes.subspan(static_cast<std::size_t>(written));
  }
  return {};
}

}  // namespace warden
