#include "exporter/disk/heavy_job.h"

namespace warden::disk {
namespace {

// Jobs take seconds, and a waiter has to poll `is_awaited` anyway.
constexpr Milliseconds kTurnPoll{50};

TurnQueue& ProcessTurns() {
  static TurnQueue queue;
  return queue;
}

}  // namespace

Turn::Turn(Files& files, const HeavyJob& job, const Deadline& deadline) {
  if (job.bytes < kHeavyBytes) return;
  const auto device = files.Device(job.directory).IgnoreError("the job itself reports it");
  if (!device) return;
  const SystemClock clock;
  const SteadyTime began = clock.Steady();
  TurnQueue& queue = ProcessTurns();
  ticket_ = queue.Join(*device, job.urgency, began, (deadline.at - began) / 4);
  while (!queue.TryStart(*ticket_, clock.Steady()) && !deadline.stop.stop_requested()) {
    has_waited_ = true;
    if (job.is_awaited && job.is_awaited()) queue.MakeUrgent(*ticket_);
    Pause(kTurnPoll, deadline.stop);
  }
}

Turn::~Turn() {
  if (ticket_) ProcessTurns().Leave(*ticket_);
}

}  // namespace warden::disk
