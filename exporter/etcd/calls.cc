#include "exporter/etcd/calls.h"

#include <algorithm>

#include "exporter/etcd/errors.h"

namespace warden::etcd {
namespace {

// For as long nobody else can fetch the token, whatever patience the call has that needs it.
constexpr Seconds kAuthenticatePatience{10};
// A call that so many changes of the leader have overtaken is not made again.
constexpr int kLeadersMax = 3;
constexpr Milliseconds kLeaderPause{50};

}  // namespace

gpr_timespec TimeAfter(Nanoseconds delay) {
  return gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC),
                      gpr_time_from_nanos(delay.count(), GPR_TIMESPAN));
}

void Prepare(grpc::ClientContext& context, Nanoseconds remaining, const std::string& token) {
  context.set_deadline(TimeAfter(remaining));
  context.set_wait_for_ready(false);
  if (!token.empty()) context.AddMetadata("token", token);
}

Result<etcdserverpb::AuthenticateRequest> MakeAuthenticateRequest(const config::AuthConfig& auth) {
  Result<std::string> password = auth.password.Read();
  if (!password.ok()) {
    return std::move(password).WithContext("read the password of the etcd user").error();
  }
  etcdserverpb::AuthenticateRequest request;
  request.set_name(auth.username);
  request.set_password(*password);
  return request;
}

Status EndAuthenticate(Connections& connections, TokenCache& tokens, Connection& connection,
                       const Result<etcdserverpb::AuthenticateResponse>& answer) {
  // Everybody may read the page on which this ends, so it does not tell the user's name.
  const std::string what = "log in to etcd as the configured user";
  if (answer.ok()) {
    connection.cluster_id = answer->header().cluster_id();
    if (!connections.memory().MayBeOurs(connection.cluster_id)) {
      tokens.Failed();
      return Status(Code::kFailedPrecondition,
                    what + ": " + connection.endpoint.url + " belongs to another cluster");
    }
    tokens.Stored(answer->token());
    connections.memory().SawAuthentication(true);
    return {};
  }
  if (SaysAuthIsOff(answer.error())) {
    tokens.NotNeeded();
    connections.memory().SawAuthentication(false);
    return {};
  }
  // etcd uses the same code for a wrong password and for other invalid requests.
  const auto at = answer.error().cause().find("authentication failed");  // adapter: etcd's own text
  const bool is_rejected = at != std::string::npos;
  tokens.Failed(is_rejected ? answer.error() : Status(),
                answer.error().code() == Code::kDeadlineExceeded);
  return answer.error().WithContext(what);
}

void ExplainRefusal(const TokenCache& tokens, const std::string& why, RpcError& refusal) {
  const Status rejection = tokens.rejection();
  if (rejection.ok()) {
    refusal.message += " (" + why + ")";
    return;
  }
  // kUnauthenticated would stand for an expired token, after which commands keep waiting.
  refusal = {.reason = Reason::kUnauthenticated,
             .code = Code::kInvalidArgument,
             .message = "etcd rejected the user name or password (" + rejection.cause() + ")",
             .remedy = "correct them in the `auth` section of the configuration, or in --user"};
}

std::optional<Milliseconds> PauseBeforeRepeat(const TokenCache& tokens, const RpcError& error,
                                              const Token& sent, int repeats) {
  if (!SaysLeaderChanged(error)) return tokens.PauseBeforeRepeat(error, sent, repeats);
  return repeats < kLeadersMax ? std::optional(kLeaderPause) : std::nullopt;
}

bool Retries::Again(const Token& sent, RpcError& error) {
  if (error.code == Code::kDeadlineExceeded && !sent.text.empty()) tokens_.Drop(sent.generation);
  if (const auto pause = PauseBeforeRepeat(tokens_, error, sent, repeats_)) {
    ++repeats_;
    return Pause(*pause);
  }
  if (renewed_ || !tokens_.MayHelp(error.reason, sent)) return false;
  if (!connections_.TellsUserTo(connection_.endpoint)) {
    if (tokens_.auth()) error.message += " (" + std::string(kUserNotTold) + ")";
    return false;
  }
  renewed_ = true;
  repeats_ = 0;
  const Status renewed = RenewToken(sent);
  if (!renewed.ok()) ExplainRefusal(tokens_, renewed.message(), error);
  return renewed.ok();
}

bool Retries::Pause(Milliseconds pause) const {
  if (connections_.clock().Steady() + pause >= deadline_.at) return false;
  warden::Pause(pause, deadline_.stop);
  return !deadline_.stop.stop_requested();
}

Status Retries::RenewToken(const Token& refused) {
  switch (tokens_.RefusedWaiting(refused.generation, deadline_.at)) {
    case TokenCache::Advice::kGiveUp:
      return Status(Code::kUnauthenticated, tokens_.auth()
                                                ? "the login as the configured user failed"
                                                : "no user is configured");
    case TokenCache::Advice::kRetry:
      return {};
    case TokenCache::Advice::kAuthenticate:
      break;
  }
  const auto request = MakeAuthenticateRequest(*tokens_.auth());
  if (!request.ok()) return EndAuthenticate(connections_, tokens_, connection_, request.error());
  tokens_.Sent();
  grpc::ClientContext context;
  const Nanoseconds remaining = deadline_.at - connections_.clock().Steady();
  Prepare(context, std::min<Nanoseconds>(remaining, kAuthenticatePatience), "");
  const std::stop_callback cancel(deadline_.stop, [&context] { context.TryCancel(); });
  etcdserverpb::AuthenticateResponse response;
  const grpc::Status status = connection_.auth->Authenticate(&context, *request, &response);
  if (status.ok()) return EndAuthenticate(connections_, tokens_, connection_, response);
  return EndAuthenticate(connections_, tokens_, connection_,
                         ToStatus(Classify(status, connection_.endpoint)));
}

void FindOutWhy(Connections& connections, const Connection& connection, const Deadline& deadline,
                RpcError& error) {
  if (error.reason != Reason::kTls) return;
  Handshake handshake(connections.dialer(), connection.route);
  const std::stop_callback cancel(deadline.stop, [&] { handshake.context().TryCancel(); });
  handshake.Run(deadline.at - connections.clock().Steady());
  Apply(connections.Explain(handshake, error), error);
}

std::optional<RpcError> CallAs(Connections& connections, TokenCache& tokens, Connection& connection,
                               const Deadline& deadline,
                               const std::function<grpc::Status(grpc::ClientContext&)>& call) {
  if (auto error = connection.Open(deadline)) return error;
  Retries retries(connections, tokens, connection, deadline);
  while (true) {
    const Token token = connections.TokenFor(connection.endpoint, tokens);
    grpc::ClientContext context;
    Prepare(context, deadline.at - connections.clock().Steady(), token.text);
    const std::stop_callback cancel(deadline.stop, [&context] { context.TryCancel(); });
    grpc::Status status = call(context);
    if (status.ok()) return std::nullopt;
    // etcd cancels a call whose time is over, and this can arrive before gRPC's own timeout.
    if (status.error_code() == grpc::StatusCode::CANCELLED && !deadline.stop.stop_requested() &&
        connections.clock().Steady() >= deadline.at) {
      status = {grpc::StatusCode::DEADLINE_EXCEEDED, ""};
    }
    RpcError error = Classify(status, connection.endpoint);
    connections.memory().SawFailure(error.reason);
    if (retries.Again(token, error)) continue;
    FindOutWhy(connections, connection, deadline, error);
    return error;
  }
}

}  // namespace warden::etcd
