// One streaming Watch RPC. A single thread receives the messages of all watches in the process.
#pragma once

#include <grpcpp/client_context.h>
#include <grpcpp/support/async_stream.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "exporter/base/mutex.h"
#include "exporter/etcd/connections.h"

namespace warden::etcd {

class WatchQueue;

// Reads only a little ahead of Take, so etcd waits for a slow disk. Thread-safe.
class WatchCall {
 public:
  struct Response {
    etcdserverpb::WatchResponse message;
    SteadyTime arrived;
  };
  struct Arrived {
    std::vector<Response> responses;
    std::optional<grpc::Status> end;  // follows the responses
  };

  // `on_ready` is called when Take has something to return. It must not block, or call this object.
  WatchCall(const Connection& member, const std::string& token, const Clock& clock,
            etcdserverpb::WatchRequest request, std::function<void()> on_ready);
  // Cancels the call, and waits for it to finish.
  ~WatchCall();
  WatchCall(const WatchCall&) = delete;
  WatchCall& operator=(const WatchCall&) = delete;

  Arrived Take() WARDEN_EXCLUDES(mutex_);

 private:
  friend class WatchQueue;
  // The one operation in flight. A call goes from kStart through kWrite to kRead. It is kPaused
  // while the read-ahead buffer is full. Any failure leads to kFinish, and then to kEnded.
  enum class Step { kStart, kWrite, kRead, kPaused, kFinish, kEnded };

  void Continue(bool has_succeeded) WARDEN_EXCLUDES(mutex_);
  void Read() WARDEN_REQUIRES(mutex_);

  const Clock& clock_;
  const std::shared_ptr<WatchQueue> queue_;
  const etcdserverpb::WatchRequest request_;
  const std::function<void()> on_ready_;
  grpc::ClientContext context_;
  std::unique_ptr<
      grpc::ClientAsyncReaderWriter<etcdserverpb::WatchRequest, etcdserverpb::WatchResponse>>
      stream_;
  etcdserverpb::WatchResponse incoming_;
  grpc::Status status_;

  Mutex mutex_;
  CondVar ended_;
  Step step_ WARDEN_GUARDED_BY(mutex_) = Step::kStart;
  bool is_cancelled_ WARDEN_GUARDED_BY(mutex_) = false;
  std::vector<Response> responses_ WARDEN_GUARDED_BY(mutex_);
  std::size_t bytes_ WARDEN_GUARDED_BY(mutex_) = 0;  // of `responses_`
};

}  // namespace warden::etcd
