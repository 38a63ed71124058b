#include "exporter/etcd/any_member.h"

#include <algorithm>

#include "exporter/etcd/calls.h"
#include "exporter/etcd/errors.h"

namespace warden::etcd {
namespace {

// gRPC may end a call some milliseconds early. What is left then is too short for another one.
constexpr Milliseconds kTooShort{30};

// The word of the cluster, which every other member would repeat; else it is one member's trouble.
bool IsForAll(const RpcError& error) {
  switch (error.reason) {
    case Reason::kPermissionDenied:
    case Reason::kCanceled:
      return true;
    case Reason::kOverload:
      return SaysNoSpace(error);
    case Reason::kOther:
      return error.code != Code::kUnavailable && error.code != Code::kUnknown;
    default:
      return false;
  }
}

// Of several members' troubles the one to tell: that of one which was reached.
int Weight(const RpcError& error) {
  switch (error.reason) {
    case Reason::kDns:
    case Reason::kConnect:
    case Reason::kTls:
      return 0;
    case Reason::kLearner:
      return 1;
    default:
      return 2;
  }
}

}  // namespace

AnyMember::AnyMember(const ClusterOptions& options, Milliseconds rpc_timeout, const Clock& clock)
    : rpc_timeout_(rpc_timeout), connections_(options, clock) {}

std::optional<AnyMember::Failure> AnyMember::AskPatiently(const Deadline& deadline,
                                                          const Call& call) {
  std::optional<Failure> failure = Ask(deadline, call);
  const Nanoseconds left = deadline.at - connections_.clock().Steady();
  if (!failure || !SaysNoAnswer(failure->error) || left <= kTooShort) return failure;
  // gRPC gives up a silent connection after five seconds, unless the call waits for a new one.
  const auto waiting = [&call](Connection& member, grpc::ClientContext& context) {
    context.set_wait_for_ready(true);
    return call(member, context);
  };
  const bool is_slow = failure->error.reason == Reason::kTimeout;
  return AskEach(deadline, is_slow ? left : left / std::ssize(connections_.All()), waiting);
}

std::optional<AnyMember::Failure> AnyMember::AskEach(const Deadline& deadline,
                                                     Nanoseconds rpc_timeout, const Call& call) {
  const ConnectionList members = connections_.All();
  const std::size_t first = first_;
  std::optional<Failure> worst;
  for (std::size_t i = 0; i < members.size(); ++i) {
    const SteadyTime now = connections_.clock().Steady();
    if (i > 0 && deadline.at - now <= kTooShort) break;
    const std::size_t index = (first + i) % members.size();
    Connection& member = *members[index];
    const Deadline own{.at = std::min<SteadyTime>(now + rpc_timeout, deadline.at),
                       .stop = deadline.stop};
    // One that does not answer is not the first to be asked the next time.
    first_ = index + 1;
    const auto error = CallAs(connections_, connections_.backup_tokens(), member, own,
                              [&](grpc::ClientContext& context) { return call(member, context); });
    if (!error || IsForAll(*error)) {
      first_ = index;
      if (!error) return std::nullopt;
      return Failure{.url = member.endpoint.url, .error = *error};
    }
    if (worst && Weight(*error) <= Weight(worst->error)) continue;
    worst = Failure{.url = member.endpoint.url, .error = *error};
  }
  if (worst) return worst;
  return Failure{.url = "",
                 .error = {.reason = Reason::kConnect,
                           .code = Code::kUnavailable,
                           .message = "there is no endpoint to ask"}};
}

}  // namespace warden::etcd
