// A call that every member can answer, made through the endpoints in turn until one of them answers
// for the cluster.
#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>

#include "exporter/etcd/connections.h"

namespace warden::etcd {

// Makes the calls as the backup user. Thread-safe.
class AnyMember {
 public:
  // `clock` outlives this. `rpc_timeout` is the limit for one call to one endpoint.
  AnyMember(const ClusterOptions& options, Milliseconds rpc_timeout, const Clock& clock);

  struct Failure {
    std::string url;  // of the endpoint that told the reason
    RpcError error;
  };
  // `call` makes one call in the context that it is given. It can be made several times, and an
  // earlier try may have had an effect although its answer was lost. nullopt: success.
  using Call = std::function<grpc::Status(Connection&, grpc::ClientContext&)>;
  std::optional<Failure> Ask(const Deadline& deadline, const Call& call) {
    return AskEach(deadline, rpc_timeout_, call);
  }
  // The same, but if `rpc_timeout` was too short, one more try gets all the remaining time.
  std::optional<Failure> AskPatiently(const Deadline& deadline, const Call& call);

 private:
  std::optional<Failure> AskEach(const Deadline& deadline, Nanoseconds rpc_timeout,
                                 const Call& call);

  const Milliseconds rpc_timeout_;
  Connections connections_;
  std::atomic<std::size_t> first_ = 0;  // where the next call begins: what answered the last time
};

}  // namespace warden::etcd
