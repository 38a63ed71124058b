// Lets the heavy jobs of this process take turns on each file system.
//
// A turn is a courtesy to etcd and protects no data. Every wait is therefore bounded, and ends with
// the job running alongside the others rather than failing.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <type_traits>
#include <utility>

#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/priority.h"
#include "exporter/disk/turn_queue.h"

namespace warden::disk {

// Smaller jobs are over before they can do harm, so they keep their priority and never wait.
inline constexpr std::uint64_t kHeavyBytes = std::uint64_t{16} << 20;

struct HeavyJob {
  Files::Path directory;
  std::uint64_t bytes = 0;  // how much the job reads or writes
  Urgency urgency = Urgency::kBackground;
  // Polled while the job waits. True makes it urgent, because an urgent job is queued behind it.
  std::function<bool()> is_awaited = {};
};

// Held while a job uses the disk. Destroy it before waiting for the network.
class Turn {
 public:
  // Waits in real time, for at most a quarter of the time until the deadline, or until it is
  // stopped.
  Turn(Files& files, const HeavyJob& job, const Deadline& deadline);
  ~Turn();
  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;

  bool has_waited() const { return has_waited_; }

 private:
  std::optional<TurnQueue::Ticket> ticket_;
  bool has_waited_ = false;
};

// Returns work(), which runs at a low priority if `bytes` is large. The restrictions of
// RunAtLowPriority apply.
template <typename Work>
std::invoke_result_t<Work> RunBulk(std::uint64_t bytes, const Work& work) {
  if (bytes < kHeavyBytes) return work();
  std::optional<std::invoke_result_t<Work>> result;
  RunAtLowPriority([&] { result.emplace(work()); });
  return *std::move(result);
}

// Waits for a turn, and then calls RunBulk.
template <typename Work>
std::invoke_result_t<Work> RunHeavy(Files& files, const HeavyJob& job, const Deadline& deadline,
                                    const Work& work) {
  const Turn turn(files, job, deadline);
  return RunBulk(job.bytes, work);
}

}  // namespace warden::disk
