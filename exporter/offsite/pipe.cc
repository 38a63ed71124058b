#include "exporter/offsite/pipe.h"

#include <memory>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "exporter/base/mutex.h"
#include "exporter/base/no_signals.h"

namespace warden::offsite {
namespace {

// Buffers one piece.
class Pipe {
 public:
  Status Write(std::span<const std::byte> bytes) {
    const MutexLock lock(mutex_);
    while (!waiting_.empty() && !end_) changed_.Wait(mutex_);
    if (end_) return {Code::kCancelled, "the reader has ended"};
    waiting_.assign(bytes.begin(), bytes.end());
    changed_.NotifyAll();
    return {};
  }

  Result<std::span<const std::byte>> Read() {
    const MutexLock lock(mutex_);
    while (waiting_.empty() && !end_) changed_.Wait(mutex_);
    if (end_ && !end_->ok()) return *end_;
    taken_ = std::exchange(waiting_, {});
    changed_.NotifyAll();
    return std::span<const std::byte>(taken_);
  }

  // Returns the first failure of either side.
  Status Close(Status status) {
    const MutexLock lock(mutex_);
    if (!end_ || end_->ok()) end_ = std::move(status);
    changed_.NotifyAll();
    return *end_;
  }

 private:
  Mutex mutex_;
  CondVar changed_;
  std::vector<std::byte> waiting_ WARDEN_GUARDED_BY(mutex_);
  std::vector<std::byte> taken_ WARDEN_GUARDED_BY(mutex_);
  std::optional<Status> end_ WARDEN_GUARDED_BY(mutex_);
};

}  // namespace

Status RunPipe(const std::function<Status(const Sink&)>& produce,
               const std::function<Status(Source)>& consume) {
  const auto pipe = std::make_shared<Pipe>();
  std::jthread producer = [&] {
    const NoSignals for_thread;
    return std::jthread([&] {
      pipe->Close(produce([&](std::span<const std::byte> bytes) { return pipe->Write(bytes); }))
          .IgnoreError("the pipe keeps it");
    });
  }();
  pipe->Close(consume([pipe] { return pipe->Read(); })).IgnoreError("the pipe keeps it");
  producer.join();
  return pipe->Close({});
}

}  // namespace warden::offsite
