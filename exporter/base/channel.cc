#include "exporter/base/channel.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <limits>
#include <utility>

#include "exporter/base/text.h"

namespace warden {
namespace {

constexpr Seconds kCoprocessExitTimeout{10};

Status AwaitDescriptor(int descriptor, short event, Milliseconds timeout) {
  pollfd watched{descriptor, event, 0};
  const auto limit = std::min<Milliseconds::rep>(timeout.count(), std::numeric_limits<int>::max());
  if (RetryOnInterrupt([&] { return ::poll(&watched, 1, static_cast<int>(limit)); }) != 0)
    return {};
  return {Code::kDeadlineExceeded, "the connection was silent for " + FormatDuration(timeout)};
}

Status ChannelClosed() {
  return {Code::kUnavailable, "the connection was closed"};
}

}  // namespace

Channel::Channel(int input, int output) : input_(input), output_(output) {
  for (const int each : {input, output}) {
    ::fcntl(each, F_SETFL, ::fcntl(each, F_GETFL) | O_NONBLOCK);
  }
}

Status Channel::Write(std::string_view bytes, Milliseconds timeout) const {
  while (!bytes.empty()) {
    const ssize_t count = ::write(output_, bytes.data(), bytes.size());
    if (count < 0 && errno != EAGAIN && errno != EINTR) return ChannelClosed();
    if (count < 0) WARDEN_RETURN_IF_ERROR(AwaitDescriptor(output_, POLLOUT, timeout));
    if (count > 0) bytes.remove_prefix(static_cast<std::size_t>(count));
  }
  return {};
}

Result<std::size_t> Channel::ReadSome(char* into, std::size_t count, Milliseconds timeout) const {
  while (true) {
    const ssize_t got = ::read(input_, into, count);
    if (got > 0) return static_cast<std::size_t>(got);
    if (got == 0 || (errno != EAGAIN && errno != EINTR)) return ChannelClosed();
    WARDEN_RETURN_IF_ERROR(AwaitDescriptor(input_, POLLIN, timeout));
  }
}

Result<std::string> Channel::ReadLine(std::size_t bytes_max, Milliseconds timeout) {
  std::size_t end = buffer_.find('\n');
  while (end == std::string::npos) {
    if (buffer_.size() > bytes_max) return Status(Code::kResourceExhausted, "a line is too long");
    std::array<char, 4096> piece{};
    WARDEN_ASSIGN_OR_RETURN(const std::size_t got, ReadSome(piece.data(), piece.size(), timeout));
    buffer_.append(piece.data(), got);
    end = buffer_.find('\n', buffer_.size() - got);
  }
  std::string line = buffer_.substr(0, end);
  buffer_.erase(0, end + 1);
  return line;
}

Result<std::string> Channel::Read(std::size_t count, Milliseconds timeout) {
  std::string bytes = buffer_.substr(0, count);
  std::size_t done = bytes.size();
  buffer_.erase(0, done);
  bytes.resize(count);
  while (done < count) {
    WARDEN_ASSIGN_OR_RETURN(const std::size_t got, ReadSome(&bytes[done], count - done, timeout));
    done += got;
  }
  return bytes;
}

Result<std::unique_ptr<Coprocess>> Coprocess::Start(std::vector<std::string> argv) {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) < 0) {
    return SystemError("connect to", argv.front());
  }
  return std::make_unique<Coprocess>(Descriptor(ends[0]), Descriptor(ends[1]), std::move(argv));
}

Coprocess::Coprocess(Descriptor ours, Descriptor theirs, std::vector<std::string> argv)
    : ours_(std::move(ours)),
      channel_(ours_.get(), ours_.get()),
      thread_([this, theirs = std::move(theirs),
               argv = std::move(argv)](const std::stop_token& stop) mutable {
        Command command;
        command.argv = std::move(argv);
        command.stdin_descriptor = command.stdout_descriptor = theirs.get();
        ended_ = RunProgram(command, {.at = SteadyTime::max(), .stop = stop});
        ::shutdown(theirs.get(), SHUT_RDWR);
      }) {}

const Result<Ended>& Coprocess::Finish() {
  if (!thread_.joinable()) return ended_;
  ::shutdown(ours_.get(), SHUT_WR);
  const SteadyTime end = SystemClock().Steady() + kCoprocessExitTimeout;
  while (channel_.Read(1, kCoprocessExitTimeout).ok() && SystemClock().Steady() < end) continue;
  thread_.request_stop();
  thread_.join();
  return ended_;
}

}  // namespace warden
