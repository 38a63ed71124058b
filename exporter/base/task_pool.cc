#include "exporter/base/task_pool.h"

#include <utility>

namespace warden {

TaskPool::~TaskPool() {
  stop_.request_stop();
  std::vector<std::jthread> joined;  // outlives the lock
  const MutexLock lock(mutex_);
  joined.swap(threads_);
  first_changed_.NotifyAll();
  turn_free_.NotifyAll();
}

void TaskPool::RunAfter(Nanoseconds delay, Task task) {
  const MutexLock lock(mutex_);
  const auto added = tasks_.emplace(SystemClock().Steady() + delay, std::move(task));
  if (added == tasks_.begin()) first_changed_.NotifyAll();
  StartThreadIfNoneIsFree();
}

void TaskPool::StartThreadIfNoneIsFree() {
  const bool is_needed = busy_ == threads_.size() && !tasks_.empty() && !stop_.stop_requested();
  if (is_needed && threads_.size() < threads_max_) threads_.emplace_back([this] { Work(); });
}

TaskPool::Task TaskPool::Take() {
  const MutexLock lock(mutex_);
  while (has_waiter_ && !stop_.stop_requested()) turn_free_.Wait(mutex_);
  has_waiter_ = true;
  while (!stop_.stop_requested()) {
    if (tasks_.empty()) {
      first_changed_.Wait(mutex_);
    } else if (const SteadyTime due = tasks_.begin()->first; due > SystemClock().Steady()) {
      first_changed_.WaitUntil(mutex_, due);
    } else {
      Task task = std::move(tasks_.extract(tasks_.begin()).mapped());
      has_waiter_ = false;
      ++busy_;
      turn_free_.NotifyOne();
      StartThreadIfNoneIsFree();
      return task;
    }
  }
  return {};
}

void TaskPool::Work() {
  while (const Task task = Take()) {
    task(stop_.get_token());
    const MutexLock lock(mutex_);
    --busy_;
  }
}

}  // namespace warden
