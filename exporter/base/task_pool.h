// A thread pool for tasks that mostly wait. It starts a thread only when none is idle, and stops
// the threads that it no longer needs.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <stop_token>
#include <thread>
#include <utility>

#include "exporter/base/clock.h"
#include "exporter/base/mutex.h"

namespace warden {

// Thread-safe. The destructor drops the tasks that have not begun, and cancels the others.
class TaskPool {
 public:
  // A task must return soon after a stop is requested.
  using Task = std::function<void(const std::stop_token&)>;
  using Ticket = std::pair<SteadyTime, std::uint64_t>;

  explicit TaskPool(std::size_t threads_max) : threads_max_(threads_max) {}
  ~TaskPool();
  TaskPool(const TaskPool&) = delete;
  TaskPool& operator=(const TaskPool&) = delete;

  // The delay is measured on the system's steady clock, even in tests.
  Ticket RunAfter(Nanoseconds delay, Task task) WARDEN_EXCLUDES(mutex_);
  // Returns false if the task has already begun.
  bool Cancel(const Ticket& ticket) WARDEN_EXCLUDES(mutex_);

 private:
  void Work() WARDEN_EXCLUDES(mutex_);
  // Waits for the next task that is due. Returns an empty task when the pool shuts down.
  Task Take() WARDEN_EXCLUDES(mutex_);
  // Called after each task. Returns true if enough other threads are idle, so this one can exit.
  bool Retire() WARDEN_EXCLUDES(mutex_);
  void StartThreadIfNoneIsFree() WARDEN_REQUIRES(mutex_);

  const std::size_t threads_max_;
  std::stop_source stop_;
  Mutex mutex_;
  CondVar first_changed_;  // wakes the thread that waits for the time of the first task
  CondVar turn_free_;      // wakes one of the other free threads
  std::map<Ticket, Task> tasks_ WARDEN_GUARDED_BY(mutex_);
  std::uint64_t added_ WARDEN_GUARDED_BY(mutex_) = 0;
  std::size_t busy_ WARDEN_GUARDED_BY(mutex_) = 0;
  bool has_waiter_ WARDEN_GUARDED_BY(mutex_) = false;
  std::list<std::jthread> threads_ WARDEN_GUARDED_BY(mutex_);
  std::list<std::jthread> retired_ WARDEN_GUARDED_BY(mutex_);  // the next one to retire joins it
};

}  // namespace warden
