// From a gRPC failure to the closed set of reasons and to one line for people.
#pragma once

#include <grpcpp/support/status.h>

#include <string>
#include <string_view>
#include <vector>

#include "exporter/etcd/view.h"

namespace warden::etcd {

// The only place that reads the texts of libgrpc: it names their cause in plain words, with the
// address if the endpoint has only a host name, and keeps the text as the detail for the log. The
// texts of etcd stay as they are, except "context deadline exceeded". They are matched before the
// codes, since 3.4 and 3.5 answer some refusals with UNKNOWN and their learners with UNAVAILABLE.
RpcError Classify(const grpc::Status& status, const config::Endpoint& endpoint);

// For a call that was never sent, because the endpoint's host name did not resolve.
RpcError ClassifyLookup(const Status& failure);

// For a call that was given up because the time was over.
RpcError NoAnswerInTime();

// "connection refused (failed to connect to all addresses; ...)": with the detail, for the log.
std::string Detailed(const RpcError& error);

// What to do about a TLS connection that fails for this reason.
std::string_view RemedyFor(TlsFault fault);

// Whether there was no route to the server, by the detail of the error.
bool SaysNoRoute(const RpcError& error);
// Whether this process could not create a socket.
bool SaysNoDescriptors(const RpcError& error);
// Whether a connection opened and broke off, by the detail of the error.
bool BrokeOff(const RpcError& error);
// Whether a connection opened and the server then sent nothing, by the detail of the error.
bool OpenedInSilence(const RpcError& error);

// Why several endpoints could not help, on one line: "http://a:2379: connection refused;
// http://b:2379: no answer in time; check that ...". Each remedy is in it once.
class Reasons {
 public:
  void Add(const std::string& url, const RpcError& error);
  void Add(const std::string& url, const std::string& cause);
  // Returns kUnavailable with all causes and remedies.
  Status ToStatus() const;

 private:
  std::vector<std::string> causes_;
  std::vector<std::string> remedies_;
};

// What Authenticate says where etcd asks for no user.
bool SaysAuthIsOff(const Status& status);

// The user may not ask for this, or there must be one.
bool IsRefusal(const RpcError& error);

// A database is full, so etcd takes no writes.
bool SaysNoSpace(const RpcError& error);

// The revision that was asked for has been compacted, or does not exist yet.
bool SaysCompacted(const RpcError& error);
bool SaysFuture(const RpcError& error);

// A new leader has overtaken a linearizable read: the cluster has one, and the next read goes
// through.
bool SaysLeaderChanged(const RpcError& error);

// What a member says to a token that it does not have: not yet, or not any more.
bool SaysTokenIsUnknown(const RpcError& error);

}  // namespace warden::etcd
