#include "exporter/offsite/handoff.h"

#include <future>
#include <optional>
#include <utility>
#include <vector>

#include "exporter/base/mutex.h"

namespace warden::offsite {
namespace {

constexpr std::size_t kHandOffBytes = std::size_t{256} << 10;

// The producer fills one piece while the consumer reads the previous one.
class HandOffBuffer {
 public:
  Status Push(std::span<const std::byte> bytes) {
    const MutexLock lock(mutex_);
    while (filling_.size() >= kHandOffBytes && !consumer_result_) changed_.Wait(mutex_);
    if (consumer_result_) return *consumer_result_;
    filling_.insert(filling_.end(), bytes.begin(), bytes.end());
    if (filling_.size() >= kHandOffBytes) changed_.NotifyAll();
    return {};
  }

  Result<std::span<const std::byte>> Pull() {
    const MutexLock lock(mutex_);
    while (filling_.size() < kHandOffBytes && !producer_result_) changed_.Wait(mutex_);
    if (producer_result_ && !producer_result_->ok()) return *producer_result_;
    reading_.swap(filling_);
    filling_.clear();
    changed_.NotifyAll();
    return std::span<const std::byte>(reading_);
  }

  void EndProducer(Status result) {
    const MutexLock lock(mutex_);
    producer_result_ = std::move(result);
    changed_.NotifyAll();
  }

  void EndConsumer(Status result) {
    const MutexLock lock(mutex_);
    consumer_result_ = std::move(result);
    changed_.NotifyAll();
  }

 private:
  Mutex mutex_;
  CondVar changed_;
  std::vector<std::byte> filling_ WARDEN_GUARDED_BY(mutex_);
  std::vector<std::byte> reading_;  // only the consumer uses it
  std::optional<Status> producer_result_ WARDEN_GUARDED_BY(mutex_);
  std::optional<Status> consumer_result_ WARDEN_GUARDED_BY(mutex_);
};

}  // namespace

Status HandOff(const std::function<Status(const Sink&)>& produce,
               const std::function<Status(const Source&)>& consume) {
  HandOffBuffer buffer;
  auto producer = std::async(std::launch::async, [&] {
    Status produced = produce([&](std::span<const std::byte> bytes) { return buffer.Push(bytes); });
    buffer.EndProducer(produced);
    return produced;
  });
  const Status consumed = consume([&] { return buffer.Pull(); });
  buffer.EndConsumer(consumed);
  const Status produced = producer.get();
  return produced.ok() ? consumed : produced;
}

}  // namespace warden::offsite
