#include "exporter/archive/pulses.h"

#include <optional>

#include "exporter/base/background.h"

namespace warden::archive {
namespace {

constexpr Milliseconds kPulseInterval{1'000};
constexpr Seconds kPulseTimeout{5};
constexpr Seconds kLeaseTimeout{1};

}  // namespace

Nanoseconds AskForPulse(etcd::Watcher& watcher, const Clock& clock, StandingBoard& shared_status,
                        const std::stop_token& stop) {
  const WallTime at = clock.Now();
  const SteadyTime steady = clock.Steady();
  const std::uint64_t cluster_id = shared_status.cluster_id();
  const Result<std::int64_t> newest =
      watcher.Newest(cluster_id, {.at = steady + kPulseTimeout, .stop = stop});
  if (newest.ok())
    shared_status.AddPulse(cluster_id, {.revision = *newest, .at = at, .steady = steady});
  return steady + kPulseInterval - clock.Steady();
}

Nanoseconds AskForLeases(etcd::Watcher& watcher, const Clock& clock, StandingBoard& shared_status,
                         const std::stop_token& stop) {
  while (const std::optional<std::int64_t> lease = shared_status.NextAskedLease()) {
    const Result<std::int64_t> seconds =
        watcher.LeaseLife(*lease, {.at = clock.Steady() + kLeaseTimeout, .stop = stop});
    if (!seconds.ok() || stop.stop_requested()) return kLeaseTimeout;
    shared_status.AnswerLease({.lease = *lease, .seconds = *seconds});
  }
  return kUntilWoken;
}

}  // namespace warden::archive
