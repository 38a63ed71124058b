#include "exporter/archive/pulses.h"

#include <algorithm>
#include <optional>

namespace warden::archive {
namespace {

constexpr Milliseconds kPulseInterval{1'000};
constexpr Seconds kPulseTimeout{5};
constexpr Milliseconds kLeasePoll{200};

// A slow answer delays the next pulse by one interval at most.
void AskForLeases(etcd::Watcher& watcher, const Clock& clock, StandingBoard& board,
                  const Deadline& until) {
  while (clock.Steady() < until.at && !until.stop.stop_requested()) {
    const std::optional<std::int64_t> lease = board.NextAskedLease();
    if (!lease) {
      Pause(std::min<Nanoseconds>(kLeasePoll, until.at - clock.Steady()), until.stop);
      continue;
    }
    const Result<std::int64_t> seconds =
        watcher.LeaseLife(*lease, {.at = clock.Steady() + kPulseInterval, .stop = until.stop});
    if (!seconds.ok()) return;
    board.AnswerLease({.lease = *lease, .seconds = *seconds});
  }
}

}  // namespace

void AskForPulsesAndLeases(etcd::Watcher& watcher, const Clock& clock, StandingBoard& board,
                           const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    const WallTime at = clock.Now();
    const SteadyTime steady = clock.Steady();
    const std::uint64_t cluster_id = board.cluster_id();
    const Result<std::int64_t> newest =
        watcher.Newest(cluster_id, {.at = steady + kPulseTimeout, .stop = stop});
    const Deadline next{.at = steady + kPulseInterval, .stop = stop};
    if (newest.ok()) {
      board.AddPulse(cluster_id, {.revision = *newest, .at = at, .steady = steady});
      AskForLeases(watcher, clock, board, next);
    }
    if (const SteadyTime now = clock.Steady(); now < next.at) Pause(next.at - now, stop);
  }
}

}  // namespace warden::archive
