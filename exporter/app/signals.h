// The signals that stop and reload the daemon.
#pragma once

#include <csignal>
#include <ctime>
#include <optional>

#include "exporter/base/clock.h"

namespace warden::app {

// Blocks SIGINT, SIGTERM and SIGHUP in this thread and in every thread that it starts meanwhile, so
// that one call can wait for them.
class Signals {
 public:
  Signals() {
    sigemptyset(&blocked_);
    for (const int signal : {SIGINT, SIGTERM, SIGHUP}) sigaddset(&blocked_, signal);
    pthread_sigmask(SIG_BLOCK, &blocked_, &previous_mask_);
  }
  ~Signals() { Restore(); }
  Signals(const Signals&) = delete;
  Signals& operator=(const Signals&) = delete;

  // Blocks until a signal arrives, and returns its number.
  int Wait() {
    int signal = -1;
    while (signal < 0) signal = sigwaitinfo(&blocked_, nullptr);
    return signal;
  }
  // Like Wait, but returns nullopt after the timeout.
  std::optional<int> WaitFor(Nanoseconds timeout) {
    const auto seconds = std::chrono::floor<Seconds>(timeout);
    const timespec limit{.tv_sec = seconds.count(), .tv_nsec = (timeout - seconds).count()};
    const int signal = sigtimedwait(&blocked_, nullptr, &limit);
    return signal < 0 ? std::nullopt : std::optional<int>(signal);
  }
  // Restores the previous signal mask, so that the next signal terminates the process.
  void Restore() { pthread_sigmask(SIG_SETMASK, &previous_mask_, nullptr); }

 private:
  sigset_t blocked_{};
  sigset_t previous_mask_{};
};

}  // namespace warden::app
