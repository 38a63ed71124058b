// What asks a command to end, and what does not.
#include "exporter/base/interruption.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <optional>
#include <thread>

namespace warden {
namespace {

// What becomes of a signal by itself, for one test: this one may run under nohup.
class Usually {
 public:
  Usually(int signal, void (*handler)(int))
      : signal_(signal), before_(std::signal(signal, handler)) {}
  ~Usually() { std::signal(signal_, before_); }
  Usually(const Usually&) = delete;
  Usually& operator=(const Usually&) = delete;

 private:
  const int signal_;
  void (*const before_)(int);
};

// Until somebody has taken it, or it was ignored.
void Send(int signal) {
  ASSERT_EQ(::kill(::getpid(), signal), 0);
  sigset_t pending;
  do {
    std::this_thread::yield();
    sigpending(&pending);
  } while (sigismember(&pending, signal) == 1);
}

TEST(Interruption, TheEndOfTheTerminalIsAStopHoweverOftenItIsTold) {
  const Usually handler(SIGHUP, SIG_DFL);
  std::optional<Interruption> interruption(std::in_place);
  const std::stop_token stop = interruption->token();
  for (int told = 0; told < 3; ++told) Send(SIGHUP);
  Send(SIGTERM);  // the first that somebody means
  interruption.reset();
  EXPECT_TRUE(stop.stop_requested());
}

TEST(Interruption, ACommandThatIsToOutliveItsTerminalDoes) {
  const Usually handler(SIGHUP, SIG_IGN);
  std::optional<Interruption> interruption(std::in_place);
  const std::stop_token stop = interruption->token();
  Send(SIGHUP);
  interruption.reset();
  EXPECT_FALSE(stop.stop_requested());
}

TEST(Interruption, OutputThatNobodyReadsAnyMoreEndsNothing) {
  const Usually handler(SIGPIPE, SIG_DFL);
  const Interruption interruption;
  std::array<int, 2> ends{};
  ASSERT_EQ(::pipe(ends.data()), 0);
  ::close(ends[0]);
  EXPECT_EQ(::write(ends[1], "x", 1), -1);
  EXPECT_EQ(errno, EPIPE);
  ::close(ends[1]);
}

TEST(InterruptionDeathTest, TheSecondCtrlCEndsItAtOnce) {
  const auto interrupt_twice = [] {
    const Interruption interruption;
    for (int n = 0; n < 2; ++n) Send(SIGINT);
    while (true) std::this_thread::yield();
  };
  EXPECT_EXIT(interrupt_twice(), ::testing::ExitedWithCode(128 + SIGINT), "");
}

}  // namespace
}  // namespace warden
