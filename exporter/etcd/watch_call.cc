#include "exporter/etcd/watch_call.h"

#include <grpcpp/completion_queue.h>

#include <thread>
#include <utility>

#include "exporter/base/shared.h"
#include "exporter/etcd/calls.h"

namespace warden::etcd {
namespace {

// The deadline of the RPC. After it, the watch must be restarted.
constexpr std::chrono::hours kWatchTime{24};
constexpr std::size_t kReadAheadBytes = std::size_t{1} << 20;
// etcd sends one message per revision. Waiting for each costs a thread switch and an HTTP/2 window
// update, so a busy watch collects them for this long. Their timestamps can be that much later.
constexpr Milliseconds kCoalesceTime{5};

}  // namespace

// The threads of gRPC's callback interface sleep for 100 ms after each idle second, which would
// skew the timestamps of the events. So the watches have their own queue.
class WatchQueue {
 public:
  WatchQueue() = default;
  ~WatchQueue() { queue_.Shutdown(); }
  WatchQueue(const WatchQueue&) = delete;
  WatchQueue& operator=(const WatchQueue&) = delete;

  grpc::CompletionQueue& queue() { return queue_; }

 private:
  void Run() {
    const gpr_timespec no_wait = gpr_time_0(GPR_CLOCK_MONOTONIC);
    void* call = nullptr;
    bool has_succeeded = false;
    while (queue_.Next(&call, &has_succeeded)) {
      bool has_failed = false;
      do {
        static_cast<WatchCall*>(call)->Continue(has_succeeded);
        has_failed = has_failed || !has_succeeded;
      } while (queue_.AsyncNext(&call, &has_succeeded, no_wait) ==
               grpc::CompletionQueue::GOT_EVENT);
      // A shutdown cancels the watches one after the other, and should not pause for each.
      if (!has_failed) Pause(kCoalesceTime, {});
    }
  }

  grpc::CompletionQueue queue_;
  std::jthread thread_{[this] { Run(); }};
};

WatchCall::WatchCall(const Connection& member, const std::string& token, const Clock& clock,
                     etcdserverpb::WatchRequest request, std::function<void()> on_ready)
    : clock_(clock),
      queue_(GetShared<WatchQueue>()),
      request_(std::move(request)),
      on_ready_(std::move(on_ready)) {
  Prepare(context_, kWatchTime, token);
  // Makes a member without a leader end the watch. Otherwise it would just stay silent.
  context_.AddMetadata("hasleader", "true");
  const MutexLock lock(mutex_);
  stream_ =
      etcdserverpb::Watch::NewStub(member.channel)->PrepareAsyncWatch(&context_, &queue_->queue());
  stream_->StartCall(this);
}

WatchCall::~WatchCall() {
  context_.TryCancel();
  const MutexLock lock(mutex_);
  is_cancelled_ = true;
  if (step_ == Step::kPaused) Read();
  while (step_ != Step::kEnded) ended_.Wait(mutex_);
}

void WatchCall::Read() {
  step_ = Step::kRead;
  stream_->Read(&incoming_, this);
}

void WatchCall::Continue(bool has_succeeded) {
  const MutexLock lock(mutex_);
  if (step_ == Step::kFinish) {
    step_ = Step::kEnded;
    if (!is_cancelled_) on_ready_();
    return ended_.NotifyAll();
  }
  if (!has_succeeded) {
    step_ = Step::kFinish;
    return stream_->Finish(&status_, this);
  }
  if (step_ == Step::kStart) {
    step_ = Step::kWrite;
    return stream_->Write(request_, this);
  }
  if (step_ == Step::kRead && !is_cancelled_) {
    for (const std::string& event : incoming_.events()) bytes_ += event.size();
    // A reused message would keep its largest allocation.
    responses_.push_back({.message = {}, .arrived = clock_.Steady()});
    responses_.back().message.Swap(&incoming_);
    // The next Take returns all responses, so only the first one needs a wakeup.
    if (responses_.size() == 1) on_ready_();
  }
  step_ = Step::kPaused;
  if (bytes_ < kReadAheadBytes || is_cancelled_) Read();
}

WatchCall::Arrived WatchCall::Take() {
  const MutexLock lock(mutex_);
  Arrived arrived{.responses = std::exchange(responses_, {}), .end = {}};
  bytes_ = 0;
  if (step_ == Step::kEnded) arrived.end = status_;
  if (step_ == Step::kPaused) Read();
  return arrived;
}

}  // namespace warden::etcd
