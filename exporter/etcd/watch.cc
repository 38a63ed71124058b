#include "exporter/etcd/watch.h"

#include <optional>
#include <utility>

#include "exporter/etcd/any_member.h"
#include "exporter/etcd/calls.h"
#include "exporter/etcd/errors.h"
#include "exporter/etcd/watch_call.h"

namespace warden::etcd {
namespace {

constexpr Milliseconds kAskTimeout{3'000};
// For the answer to the request. A member that has lost the others never sends it.
constexpr Seconds kFirstMessageTimeout{10};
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
Status HandOver(const etcdserverpb::WatchResponse& response, SteadyTime arrived,
                const WatchStream::Visitor& visitor) {
  constexpr std::size_t kEventsAtOnce = 4'096;
  WatchMessage message{.cluster_id = response.header().cluster_id(),
                       .revision = response.header().revision(),
                       .is_first = response.created(),
                       .events = {},
                       .arrived = arrived};
  etcdserverpb::Event event;
  for (const std::string& bytes : response.events()) {
    if (message.events.size() == kEventsAtOnce) {
      WARDEN_RETURN_IF_ERROR(visitor(message));
      message.events.clear();
    }
    if (!event.ParseFromString(bytes)) return {Code::kInternal, "the member sent a broken event"};
    message.events.push_back(ToKeyEvent(event));
  }
  message.ends_a_revision = !response.fragment();
  return visitor(message);
}

RpcError ToRpcError(const Status& status) {
  return {.reason = Reason::kCanceled, .code = status.code(), .message = status.message()};
}

class GrpcWatchStream final : public WatchStream {
 public:
  GrpcWatchStream(Connections& connections, const config::Endpoint& member, WatchOptions options)
      : connections_(connections),
        connection_(connections.Dial(member, Traffic::kWatch)),
        options_(std::move(options)),
        deadline_{.at = connections.clock().Steady() + kFirstMessageTimeout,
                  .stop = retries_stop_.get_token()},
        retries_(connections, connections.backup_tokens(), *connection_, deadline_) {
    if (connection_->is_open()) Call();
  }

  std::optional<RpcError> Deliver(const Visitor& visitor, const std::stop_token& stop) override {
    // A host name is resolved here, where the wait can be interrupted.
    if (call_ == nullptr) {
      if (auto error = connection_->Open({.at = deadline_.at, .stop = stop})) return error;
      Call();
    }
    std::optional<RpcError> end = TakeArrived(visitor);
    // What the visitor has seen must not begin anew.
    if (!end || has_begun_ || end->code == Code::kOutOfRange || stop.stop_requested()) return end;
    const std::stop_callback forward(stop, [this] { retries_stop_.request_stop(); });
    if (retries_.Again(token_, *end)) {
      Call();
      return std::nullopt;
    }
    FindOutWhy(connections_, *connection_, {.at = deadline_.at, .stop = stop}, *end);
    return end;
  }

 private:
  void Call() {
    etcdserverpb::WatchRequest request;
    etcdserverpb::WatchCreateRequest& create = *request.mutable_create_request();
    create.set_key(std::string(kAllKeys));
    create.set_range_end(std::string(kAllKeys));
    create.set_start_revision(options_.from);
    create.set_fragment(options_.in_fragments);
    token_ = connections_.TokenFor(connection_->endpoint, connections_.backup_tokens());
    call_ = std::make_unique<WatchCall>(*connection_, token_.text, connections_.clock(), request,
                                        options_.on_news);
  }

  std::optional<RpcError> TakeArrived(const Visitor& visitor) {
    const WatchCall::Arrived arrived = call_->Take();
    for (const auto& [response, at] : arrived.responses) {
      if (response.canceled()) return ExplainCancellation(response);
      has_begun_ = true;
      if (Status taken = HandOver(response, at, visitor); !taken.ok()) return ToRpcError(taken);
    }
    if (arrived.end && !arrived.end->ok()) return Classify(*arrived.end, connection_->endpoint);
    if (arrived.end) {
      return RpcError{.reason = Reason::kOther,
                      .code = Code::kUnavailable,
                      .message = "the member closed the watch"};
    }
    if (has_begun_ || connections_.clock().Steady() < deadline_.at) return std::nullopt;
    return RpcError{.reason = Reason::kTimeout,
                    .code = Code::kDeadlineExceeded,
                    .message = "the member did not respond to the watch request"};
  }

  RpcError ExplainCancellation(const etcdserverpb::WatchResponse& response) const {
    if (response.compact_revision() > 0) {
      return {.reason = Reason::kOther,
              .code = Code::kOutOfRange,
              .message = "the cluster has compacted revision " + std::to_string(options_.from)};
    }
    // A refusal for want of a user comes as a message, not as the status of the call.
    return Classify({grpc::StatusCode::UNKNOWN, response.cancel_reason()}, connection_->endpoint);
  }

  Connections& connections_;
  const std::shared_ptr<Connection> connection_;
  const WatchOptions options_;
  std::stop_source retries_stop_;
  const Deadline deadline_;  // for the first message
  Retries retries_;
  Token token_;
  bool has_begun_ = false;
  std::unique_ptr<WatchCall> call_;
};

class GrpcWatcher final : public Watcher {
 public:
  GrpcWatcher(const ClusterOptions& options, const Clock& clock)
      : connections_(options, clock), members_(options, kAskTimeout, clock) {}

  std::unique_ptr<WatchStream> Watch(const config::Endpoint& member,
                                     WatchOptions options) override {
    return std::make_unique<GrpcWatchStream>(connections_, member, std::move(options));
  }

  Result<std::int64_t> Newest(std::uint64_t cluster_id, const Deadline& deadline) override {
    etcdserverpb::RangeRequest request;
    request.set_key(std::string(kAllKeys));
    request.set_count_only(true);
    etcdserverpb::RangeResponse response;
    const auto failure = members_.Ask(deadline, [&](Connection& member,
                                                    grpc::ClientContext& context) {
      grpc::Status status = member.kv->Range(&context, request, &response);
      const bool is_foreign = cluster_id != 0 && response.header().cluster_id() != cluster_id;
      if (!status.ok() || !is_foreign) return status;
      return grpc::Status(grpc::StatusCode::UNAVAILABLE, "the member belongs to another cluster");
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
