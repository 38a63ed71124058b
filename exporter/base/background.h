// Work of the daemon that runs in rounds: it rests in between, wakes early when there is news, and
// ends at once when the process stops or a reload has no use for it. A round borrows a thread of a
// pool that the whole process shares, so resting work has no thread. The pool has no limit: a round
// that hangs delays no other round.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <stop_token>

#include "exporter/base/clock.h"
#include "exporter/base/mutex.h"
#include "exporter/base/task_pool.h"

namespace warden {

// The rest of work that waits only for Wake.
inline constexpr Nanoseconds kUntilWoken = std::chrono::hours(24);

struct Rounds {
  // Returns how long to rest. It ends soon after its token is requested.
  std::function<Nanoseconds(const std::stop_token&)> round;
  std::function<void()> finish = {};  // is called once, after the last round; may be empty
  Nanoseconds first_rest = {};
};

// Declare it as the last member of its owner: the rounds use the others. Two rounds never run at
// once. Thread-safe, but for Start and Stop.
class Background {
 public:
  Background() = default;
  ~Background() { Stop(); }
  Background(const Background&) = delete;
  Background& operator=(const Background&) = delete;

  // Call it once. The work ends together with `stop`, or by the functions below.
  void Start(const std::stop_token& stop, Rounds rounds) WARDEN_EXCLUDES(mutex_);
  void RequestStop() WARDEN_EXCLUDES(mutex_);
  // Requests the end and waits for it. Harmless without Start, and a second time.
  void Stop() WARDEN_EXCLUDES(mutex_);
  // Ends the rest; during a round, the next rest.
  void Wake() WARDEN_EXCLUDES(mutex_);

 private:
  void Run() WARDEN_EXCLUDES(mutex_);
  void Schedule(Nanoseconds rest) WARDEN_REQUIRES(mutex_);

  Rounds rounds_;
  std::stop_source stop_;
  Mutex mutex_;
  CondVar ended_;
  std::shared_ptr<TaskPool> pool_ WARDEN_GUARDED_BY(mutex_);
  // Set from Start until the work has ended.
  std::optional<TaskPool::Ticket> next_ WARDEN_GUARDED_BY(mutex_);
  bool is_woken_ WARDEN_GUARDED_BY(mutex_) = false;
  std::optional<std::stop_callback<std::function<void()>>> on_stop_;
};

}  // namespace warden
