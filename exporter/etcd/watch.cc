#include "exporter/etcd/watch.h"

#include <grpcpp/support/async_stream.h>

#include <optional>
#include <utility>

#include "exporter/etcd/any_member.h"
#include "exporter/etcd/calls.h"
#include "exporter/etcd/errors.h"
#include "exporter/etcd/polled_call.h"

namespace warden::etcd {
namespace {

constexpr Milliseconds kAskTimeout{3'000};
// For the answer to the request. A member that has lost the others never sends it.
constexpr Seconds kFirstMessageTimeout{10};
// After a day, the watch begins anew.
constexpr std::chrono::hours kWatchTime{24};
// As a key: the first that can exist. As the end of a range: there is none.
constexpr std::string_view kAllKeys("\0", 1);

KeyEvent ToKeyEvent(const etcdserverpb::Event& event) {
  const etcdserverpb::KeyValue& changed = event.kv();
  KeyEvent converted{.revision = changed.mod_revision(),
                     .is_delete = event.type() == etcdserverpb::Event::DELETE,
                     .record = {},
                     .lease = changed.lease()};
  if (converted.is_delete) {
    etcdserverpb::KeyValue deleted;
    deleted.set_key(changed.key());
    converted.record = deleted.SerializeAsString();
  } else {
    converted.record = changed.SerializeAsString();
  }
  return converted;
}

// Gives the events of a response to the visitor, some thousands at a time.
Status HandOver(const etcdserverpb::WatchResponse& response, const WatchVisitor& visitor) {
  constexpr std::size_t kEventsAtOnce = 4'096;
  WatchMessage message{.cluster_id = response.header().cluster_id(),
                       .revision = response.header().revision(),
                       .is_first = response.created(),
                       .events = {}};
  etcdserverpb::Event event;
  for (const std::string& bytes : response.events()) {
    if (message.events.size() == kEventsAtOnce) {
      WARDEN_RETURN_IF_ERROR(visitor.take(message));
      message.events.clear();
    }
    if (!event.ParseFromString(bytes)) return {Code::kInternal, "the member sent a broken event"};
    message.events.push_back(ToKeyEvent(event));
  }
  message.ends_a_revision = !response.fragment();
  return visitor.take(message);
}

RpcError ToRpcError(const Status& status) {
  return {.reason = Reason::kCanceled, .code = status.code(), .message = status.message()};
}

class WatchCall {
 public:
  WatchCall(const Clock& clock, Connection& member, const std::string& token,
            const WatchVisitor& visitor, const std::stop_token& stop)
      : clock_(clock),
        endpoint_(member.endpoint),
        visitor_(visitor),
        stop_(stop),
        began_(clock.Steady()) {
    Prepare(call_.context(), kWatchTime, token);
    // A member without a leader ends the watch. Otherwise it would send nothing.
    call_.context().AddMetadata("hasleader", "true");
    stream_ = etcdserverpb::Watch::NewStub(member.channel)
                  ->PrepareAsyncWatch(&call_.context(), &call_.queue());
    stream_->StartCall(nullptr);
    is_open_ = Await();
  }

  RpcError Run(const WatchOptions& options) {
    etcdserverpb::WatchRequest request;
    etcdserverpb::WatchCreateRequest& create = *request.mutable_create_request();
    create.set_key(std::string(kAllKeys));
    create.set_range_end(std::string(kAllKeys));
    create.set_start_revision(options.from);
    create.set_fragment(options.in_fragments);
    if (is_open_) {
      stream_->Write(request, nullptr);
      is_open_ = Await();
    }
    while (is_open_ && !failure_) {
      etcdserverpb::WatchResponse response;  // a reused response would keep its largest size
      stream_->Read(&response, nullptr);
      is_open_ = Await();
      if (is_open_ && !failure_) Take(std::move(response), options.from);
      if (is_open_) Look();
    }
    return End();
  }

 private:
  bool Await() {
    return call_.Await([this] { Look(); });
  }

  void Take(etcdserverpb::WatchResponse response, std::int64_t from) {
    has_begun_ = has_begun_ || response.created();
    if (response.canceled()) {
      if (response.compact_revision() > 0) {
        return GiveUp({.reason = Reason::kOther,
                       .code = Code::kOutOfRange,
                       .message = "the cluster has compacted revision " + std::to_string(from)});
      }
      // A refusal for want of a user comes as a message, not as the status of the call.
      return GiveUp(Classify({grpc::StatusCode::UNKNOWN, response.cancel_reason()}, endpoint_));
    }
    if (Status taken = HandOver(response, visitor_); !taken.ok()) GiveUp(ToRpcError(taken));
  }

  void Look() {
    if (failure_) return;
    if (stop_.stop_requested()) {
      return GiveUp(
          {.reason = Reason::kCanceled, .code = Code::kCancelled, .message = "cancelled"});
    }
    if (!has_begun_ && clock_.Steady() - began_ > kFirstMessageTimeout) {
      return GiveUp({.reason = Reason::kTimeout,
                     .code = Code::kDeadlineExceeded,
                     .message = "the member did not answer the request for a watch"});
    }
    if (Status looked = visitor_.look(); !looked.ok()) GiveUp(ToRpcError(looked));
  }

  void GiveUp(RpcError why) {
    failure_ = std::move(why);
    call_.context().TryCancel();
  }

  RpcError End() {
    grpc::Status status;
    stream_->Finish(&status, nullptr);
    call_.Await([] {});
    if (failure_) return *failure_;
    if (!status.ok()) return Classify(status, endpoint_);
    return {.reason = Reason::kOther,
            .code = Code::kUnavailable,
            .message = "the member closed the watch"};
  }

  const Clock& clock_;
  const config::Endpoint& endpoint_;
  const WatchVisitor& visitor_;
  const std::stop_token& stop_;
  const SteadyTime began_;
  PolledCall call_;
  std::unique_ptr<
      grpc::ClientAsyncReaderWriter<etcdserverpb::WatchRequest, etcdserverpb::WatchResponse>>
      stream_;
  bool is_open_ = false;
  bool has_begun_ = false;
  std::optional<RpcError> failure_;
};

class GrpcWatcher final : public Watcher {
 public:
  GrpcWatcher(const ClusterOptions& options, const Clock& clock)
      : connections_(options, clock), members_(options, kAskTimeout, clock) {}

  RpcError Watch(const config::Endpoint& member, const WatchOptions& options,
                 const WatchVisitor& visitor, const std::stop_token& stop) override {
    const std::shared_ptr<Connection> connection = connections_.Dial(member, Traffic::kWatch);
    TokenCache& tokens = connections_.backup_tokens();
    const Deadline deadline{.at = connections_.clock().Steady() + kFirstMessageTimeout,
                            .stop = stop};
    Retries retries(connections_, tokens, *connection, deadline);
    bool has_begun = false;
    const WatchVisitor noting{.take =
                                  [&](const WatchMessage& message) {
                                    has_begun = true;
                                    return visitor.take(message);
                                  },
                              .look = visitor.look};
    while (true) {
      const Token token = connections_.TokenFor(member, tokens);
      WatchCall call(connections_.clock(), *connection, token.text, noting, stop);
      RpcError end = call.Run(options);
      // What the visitor has seen must not begin anew.
      if (has_begun || end.code == Code::kOutOfRange || stop.stop_requested()) return end;
      if (retries.Again(token, end)) continue;
      FindOutWhy(connections_, member, deadline, end);
      return end;
    }
  }

  Result<std::int64_t> Newest(std::uint64_t cluster_id, const Deadline& deadline) override {
    etcdserverpb::RangeRequest request;
    request.set_key(std::string(kAllKeys));
    request.set_count_only(true);
    etcdserverpb::RangeResponse response;
    const auto failure =
        members_.Ask(deadline, [&](Connection& member, grpc::ClientContext& context) {
          grpc::Status status = member.kv->Range(&context, request, &response);
          const bool is_foreign = cluster_id != 0 && response.header().cluster_id() != cluster_id;
          if (!status.ok() || !is_foreign) return status;
          return grpc::Status(grpc::StatusCode::UNAVAILABLE, "the member is of another cluster");
        });
    if (failure) return ToStatus(failure->error).WithContext(failure->url);
    return response.header().revision();
  }

  Result<std::uint64_t> AuthRevision(const Deadline& deadline) override {
    etcdserverpb::AuthStatusResponse response;
    const auto failure =
        members_.Ask(deadline, [&](Connection& member, grpc::ClientContext& context) {
          return member.auth->AuthStatus(&context, {}, &response);
        });
    if (failure) return ToStatus(failure->error).WithContext(failure->url);
    return response.authrevision();
  }

  Result<std::int64_t> LeaseLife(std::int64_t lease, const Deadline& deadline) override {
    etcdserverpb::LeaseTimeToLiveRequest request;
    request.set_id(lease);
    etcdserverpb::LeaseTimeToLiveResponse response;
    const auto failure =
        members_.Ask(deadline, [&](const Connection& member, grpc::ClientContext& context) {
          return etcdserverpb::Lease::NewStub(member.channel)
              ->LeaseTimeToLive(&context, request, &response);
        });
    if (failure) return ToStatus(failure->error).WithContext(failure->url);
    return response.grantedttl();
  }

 private:
  Connections connections_;
  AnyMember members_;
};

}  // namespace

std::unique_ptr<Watcher> MakeWatcher(const ClusterOptions& options, const Clock& clock) {
  return std::make_unique<GrpcWatcher>(options, clock);
}

}  // namespace warden::etcd
