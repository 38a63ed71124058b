// Why a TLS connection does not come about: libgrpc says no more than that the handshake failed.
#pragma once

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "exporter/base/mutex.h"
#include "exporter/etcd/certificate.h"
#include "exporter/etcd/channel.h"
#include "exporter/proto/etcd.grpc.pb.h"

namespace warden::etcd {

// The certificates that a server presented in a handshake.
struct Presented {
  PresentedPem pem;
  std::string expected;            // the name or address that the certificate had to bear
  std::vector<std::string> names;  // that it bears
  bool is_named = false;           // `expected` is among them
};

// The cause of a failed handshake.
struct Explanation {
  TlsFault fault = TlsFault::kOther;
  std::string message;  // empty: no more than before
  std::optional<ServerCertificate> certificate;
  std::string remedy;
};

// One more handshake with a server after one that failed. It verifies nothing, looks at what is
// presented, and always ends there: no call goes over it. Not to be destroyed by a gRPC thread.
class Handshake {
 public:
  Handshake(const Dialer& dialer, const Route& route);

  // Runs `done` on a gRPC thread once it has ended, or `patience` has.
  void Start(Nanoseconds patience, std::function<void()> done);
  // Returns then.
  void Run(Nanoseconds patience);
  grpc::ClientContext& context() { return context_; }

  // Explains `error`, with which the connection had failed. Call it after the handshake ended.
  Explanation Explain(const RpcError& error, const config::TlsConfig& tls, Trust& trust,
                      WallTime now) const;

 private:
  class Look;
  struct Seen {
    Mutex mutex;
    std::optional<Presented> presented WARDEN_GUARDED_BY(mutex);
  };

  const std::shared_ptr<Seen> seen_;
  const std::unique_ptr<etcdserverpb::Maintenance::Stub> stub_;
  grpc::ClientContext context_;
  etcdserverpb::StatusRequest request_;
  etcdserverpb::StatusResponse response_;
};

// Adds the explanation to the error, or to the errors of all calls to the endpoint. The second also
// stores the expiry times of the server's certificate.
void Apply(const Explanation& explanation, RpcError& error);
void Apply(const Explanation& explanation, EndpointView& endpoint);

}  // namespace warden::etcd
