#include "exporter/base/background.h"

#include <limits>
#include <utility>

#include "exporter/base/shared.h"

namespace warden {

void Background::Start(const std::stop_token& stop, Rounds rounds) {
  rounds_ = std::move(rounds);
  if (stop.stop_requested()) stop_.request_stop();
  {
    const MutexLock lock(mutex_);
    pool_ = GetShared<TaskPool>(std::numeric_limits<std::size_t>::max());
    Schedule(rounds_.first_rest);
  }
  on_stop_.emplace(stop, [this] { RequestStop(); });
}

void Background::Schedule(Nanoseconds rest) {
  next_ = pool_->RunAfter(is_woken_ ? Nanoseconds(0) : rest,
                          [this](const std::stop_token& /*pool*/) { Run(); });
}

void Background::Run() {
  {
    const MutexLock lock(mutex_);
    is_woken_ = false;
  }
  if (!stop_.stop_requested()) {
    const Nanoseconds rest = rounds_.round(stop_.get_token());
    const MutexLock lock(mutex_);
    return Schedule(stop_.stop_requested() ? Nanoseconds(0) : rest);
  }
  if (rounds_.finish) rounds_.finish();
  const MutexLock lock(mutex_);
  next_.reset();
  ended_.NotifyAll();
}

void Background::RequestStop() {
  stop_.request_stop();
  Wake();
}

void Background::Stop() {
  if (!on_stop_) return;
  on_stop_.reset();
  RequestStop();
  const MutexLock lock(mutex_);
  while (next_) ended_.Wait(mutex_);
}

void Background::Wake() {
  const MutexLock lock(mutex_);
  if (!std::exchange(is_woken_, true) && next_ && pool_->Cancel(*next_)) Schedule({});
}

}  // namespace warden
