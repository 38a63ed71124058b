#include "exporter/offsite/stall_guard.h"

#include <fmt/core.h>

#include <utility>

#include "exporter/base/no_signals.h"
#include "exporter/base/text.h"

namespace warden::offsite {

StallGuard::StallGuard(const Deadline& deadline, std::function<std::uint64_t()> progress,
                       Milliseconds limit)
    : at_(deadline.at),
      limit_(limit),
      forward_stop_(deadline.stop, [this] { stop_.request_stop(); }) {
  const NoSignals for_thread;
  watcher_ = std::jthread([this, progress = std::move(progress)](const std::stop_token& done) {
    // Counting checks instead of reading a clock keeps a suspended process from giving up.
    constexpr int kChecks = 12;
    std::uint64_t last = progress();
    for (int idle = 0; idle < kChecks;) {
      Pause(limit_ / kChecks, done);
      if (done.stop_requested()) return;
      const std::uint64_t now = progress();
      idle = std::exchange(last, now) == now ? idle + 1 : 0;
    }
    has_stalled_ = true;
    stop_.request_stop();
  });
}

Status StallGuard::Explain(const Status& result) const {
  if (!has_stalled_ || result.code() != Code::kCancelled) return result;
  return {Code::kUnavailable,
          fmt::format("the destination sent no data for {}", FormatDuration(limit_))};
}

}  // namespace warden::offsite
