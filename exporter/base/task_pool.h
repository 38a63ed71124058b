// Threads for short tasks that mostly wait for the network. The pool starts a thread only when a
// task finds no free thread, so a process without such work has none.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <stop_token>
#include <thread>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/mutex.h"

namespace warden {

// Thread-safe. The destructor drops the tasks that have not begun, and cancels the others.
class TaskPool {
 public:
  // A task must end soon after its token is requested.
  using Task = std::function<void(const std::stop_token&)>;

  explicit TaskPool(std::size_t threads_max) : threads_max_(threads_max) {}
  ~TaskPool();
  TaskPool(const TaskPool&) = delete;
  TaskPool& operator=(const TaskPool&) = delete;

  // The delay is measured by the clock of the machine.
  void RunAfter(Nanoseconds delay, Task task) WARDEN_EXCLUDES(mutex_);

 private:
  void Work() WARDEN_EXCLUDES(mutex_);
  // Waits for the next task that is due. Returns an empty task when the pool ends.
  Task Take() WARDEN_EXCLUDES(mutex_);
  void StartThreadIfNoneIsFree() WARDEN_REQUIRES(mutex_);

  const std::size_t threads_max_;
  std::stop_source stop_;
  Mutex mutex_;
  CondVar first_changed_;  // wakes the thread that waits for the time of the first task
  CondVar turn_free_;      // wakes one of the other free threads
  std::multimap<SteadyTime, Task> tasks_ WARDEN_GUARDED_BY(mutex_);
  std::size_t busy_ WARDEN_GUARDED_BY(mutex_) = 0;
  bool has_waiter_ WARDEN_GUARDED_BY(mutex_) = false;
  std::vector<std::jthread> threads_ WARDEN_GUARDED_BY(mutex_);
};

}  // namespace warden
