// The gRPC channel to one endpoint, and the DNS lookup that precedes it. A connection starts out
// unresolved. Its first use starts the lookup, which either opens it or fails for good.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>

#include "exporter/base/mutex.h"
#include "exporter/base/resolver.h"
#include "exporter/etcd/certificate.h"
#include "exporter/etcd/channel.h"
#include "exporter/etcd/memory.h"
#include "exporter/etcd/view.h"
#include "exporter/proto/etcd.grpc.pb.h"

namespace warden::etcd {

// A name is looked up once, on first use. To follow it to another address, Connections replaces the
// whole object. Thread-safe. Must not be destroyed on a gRPC thread, because gRPC cannot handle
// that.
class Connection {
 public:
  // The dialer, the resolver and the clock outlive the object.
  Connection(config::Endpoint dialled, Traffic traffic, bool found, const Dialer& dialer,
             SystemResolver& resolver, const Clock& clock);

  // Starts the lookup if necessary, and never blocks. Returns for how long the lookup has been
  // running, or nullopt once the connection is open or the lookup has failed.
  std::optional<Nanoseconds> PollLookup() WARDEN_EXCLUDES(mutex_);
  // Waits for the lookup, and returns why the connection cannot be used.
  std::optional<RpcError> Open(const Deadline& deadline) WARDEN_EXCLUDES(mutex_);
  // Whether `route`, `channel` and the stubs are set. They never change afterwards. Always true for
  // an IP address or a socket.
  bool is_open() const { return is_open_; }
  // The result of the lookup while the connection is not open: its failure, or else a timeout.
  RpcError LookupError() const WARDEN_EXCLUDES(mutex_);
  grpc_connectivity_state state() const;

  // Saves the parts of the endpoint's responses that the next fan-out needs.
  void Remember(const EndpointView& view);
  // Whether the connection must be replaced by a new one before the next call.
  bool IsOutdated(SteadyTime now) const WARDEN_EXCLUDES(mutex_);

  const config::Endpoint endpoint;
  const bool discovered;
  Route route;
  std::shared_ptr<grpc::Channel> channel;
  std::unique_ptr<etcdserverpb::Maintenance::Stub> maintenance;
  std::unique_ptr<etcdserverpb::Cluster::Stub> cluster;
  std::unique_ptr<etcdserverpb::KV::Stub> kv;
  std::unique_ptr<etcdserverpb::Auth::Stub> auth;
  CertificateCache certificate;
  std::atomic<Seen> seen = Seen::kNoVoter;
  std::atomic<std::uint64_t> cluster_id = 0;  // from the last response, or 0

 private:
  void CreateChannel() WARDEN_REQUIRES(mutex_);

  const Traffic traffic_;
  const Dialer& dialer_;
  SystemResolver& resolver_;
  const Clock& clock_;
  std::atomic<bool> is_open_ = false;
  mutable Mutex mutex_;
  SteadyTime since_ WARDEN_GUARDED_BY(mutex_);  // the start of the lookup, and then of the channel
  SystemResolver::Pending lookup_ WARDEN_GUARDED_BY(mutex_);
  std::uint64_t tls_generation_ WARDEN_GUARDED_BY(mutex_) = 0;  // see Dialer::ReloadFiles
};

}  // namespace warden::etcd
