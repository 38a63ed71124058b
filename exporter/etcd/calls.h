// What the calls to etcd share: their context, and what happens when etcd wants to know the user.
#pragma once

#include <grpc/support/time.h>
#include <grpcpp/client_context.h>

#include <functional>
#include <optional>
#include <string>

#include "exporter/etcd/connections.h"

namespace warden::etcd {

// The moment `delay` from now by gRPC's steady clock, so that a step of the wall clock moves no
// deadline.
gpr_timespec TimeAfter(Nanoseconds delay);

// Deadline and token; never waits for a connection that was refused.
void Prepare(grpc::ClientContext& context, Nanoseconds remaining, const std::string& token);

// Reason why a refused call is not repeated with a user where Connections::TellsUserTo is false.
inline constexpr const char* kUserNotTold =
    "etcd-warden does not log in there: the endpoint comes from the member list, and TLS does not "
    "verify it; add it to the endpoints, or use https://";

// The request with the password read afresh from its file; the message names the file on failure.
Result<etcdserverpb::AuthenticateRequest> MakeAuthenticateRequest(const config::AuthConfig& auth);

// Draws the conclusions from one Authenticate that TokenCache::Refused advised: the answer, or why
// there is none. A stranger's token is thrown away. The message of the failure says for whom. If
// etcd says that it asks for no user, that is a success, and calls go without a token.
Status EndAuthenticate(Connections& connections, TokenCache& tokens, Connection& connection,
                       const Result<etcdserverpb::AuthenticateResponse>& answer);

// Adds to a refusal `why` no token could be fetched. After a rejected login, it replaces the
// refusal, because etcd then complains about an empty user name, which hides the cause.
void ExplainRefusal(const TokenCache& tokens, const std::string& why, RpcError& refusal);

// How long to wait before a call that failed, having carried `sent`, is made again as it was: after
// a change of the leader, or with a token so new that the member may not have it yet. nullopt: it
// is not, or was `repeats` times already.
std::optional<Milliseconds> PauseBeforeRepeat(const TokenCache& tokens, const RpcError& error,
                                              const Token& sent, int repeats);

// Whether a blocking call over one connection is made again: a few times as PauseBeforeRepeat says,
// and once with a newer token. A token with which it was not answered
// in time is dropped: it may be why. Not thread-safe.
class Retries {
 public:
  // All outlive this.
  Retries(Connections& connections, TokenCache& tokens, Connection& connection,
          const Deadline& deadline)
      : connections_(connections), tokens_(tokens), connection_(connection), deadline_(deadline) {}

  // After the call failed with `error`, having carried `sent`: true once it can be made again with
  // the current token. Pauses before, or fetches a token, up to the deadline. If there is none to
  // be had, false, and the error's message says why.
  bool Again(const Token& sent, RpcError& error);

 private:
  // False if the call cannot be made any more when the pause is over.
  bool Pause(Milliseconds pause) const;
  // Fetches a token other than `refused`, or waits for somebody else who does. Fails with the
  // reason why there is none.
  Status RenewToken(const Token& refused);

  Connections& connections_;
  TokenCache& tokens_;
  Connection& connection_;
  const Deadline& deadline_;
  int repeats_ = 0;
  bool renewed_ = false;
};

// Adds to the failure of a TLS connection why it did not come about.
void FindOutWhy(Connections& connections, const Connection& connection, const Deadline& deadline,
                RpcError& error);

// Makes a blocking call, and again as Retries says. `call` makes it in the context that it is
// given.
std::optional<RpcError> CallAs(Connections& connections, TokenCache& tokens, Connection& connection,
                               const Deadline& deadline,
                               const std::function<grpc::Status(grpc::ClientContext&)>& call);

}  // namespace warden::etcd
