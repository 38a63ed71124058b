// Tells the user what a command is waiting for, but only if the wait is long.
#pragma once

#include <functional>
#include <string>
#include <thread>
#include <utility>

#include "exporter/base/clock.h"
#include "exporter/base/no_signals.h"
#include "exporter/base/progress.h"

namespace warden {

// Reports once, from its own thread, if it still exists after the delay.
class WaitNotice {
 public:
  static constexpr Milliseconds kDelay{5'000};

  explicit WaitNotice(std::function<void()> report, Milliseconds delay = kDelay) {
    const NoSignals for_thread;
    timer_ = std::jthread([report = std::move(report), delay](const std::stop_token& stop) {
      Pause(delay, stop);
      if (!stop.stop_requested()) report();
    });
  }

  // Sinks are not thread-safe, so nothing else may use `progress` during the wait.
  WaitNotice(ProgressSink& progress, const std::string& subject, Milliseconds delay = kDelay)
      : WaitNotice([&progress, note = "waiting for " + subject] { progress.Note(note); }, delay) {}

 private:
  std::jthread timer_;
};

}  // namespace warden
