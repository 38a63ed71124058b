#include "exporter/base/task_pool.h"

#include <algorithm>
#include <utility>

namespace warden {
namespace {

constexpr std::size_t kFreeThreadsMax = 4;

}  // namespace

TaskPool::~TaskPool() {
  stop_.request_stop();
  std::list<std::jthread> joined;  // outlives the lock
  const MutexLock lock(mutex_);
  joined.swap(threads_);
  joined.splice(joined.end(), retired_);
  first_changed_.NotifyAll();
  turn_free_.NotifyAll();
}

TaskPool::Ticket TaskPool::RunAfter(Nanoseconds delay, Task task) {
  const MutexLock lock(mutex_);
  const Ticket ticket(SystemClock().Steady() + delay, ++added_);
  const auto added = tasks_.emplace(ticket, std::move(task)).first;
  if (added == tasks_.begin()) first_changed_.NotifyAll();
  StartThreadIfNoneIsFree();
  return ticket;
}

bool TaskPool::Cancel(const Ticket& ticket) {
  const MutexLock lock(mutex_);
  return tasks_.erase(ticket) > 0;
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
    } else if (const SteadyTime due = tasks_.begin()->first.first; due > SystemClock().Steady()) {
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

bool TaskPool::Retire() {
  std::list<std::jthread> joined;  // outlives the lock
  const MutexLock lock(mutex_);
  --busy_;
  if (stop_.stop_requested() || threads_.size() - busy_ <= kFreeThreadsMax) return false;
  joined.swap(retired_);
  const auto own = std::ranges::find(threads_, std::this_thread::get_id(), &std::jthread::get_id);
  retired_.splice(retired_.end(), threads_, own);
  return true;
}

void TaskPool::Work() {
  while (const Task task = Take()) {
    task(stop_.get_token());
    if (Retire()) return;
  }
}

}  // namespace warden
