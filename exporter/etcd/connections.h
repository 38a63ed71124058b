// The connections of one cluster: to the configured endpoints, which stay, and to the discovered
// ones, which come and go.
#pragma once

#include <grpcpp/client_context.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "exporter/base/mutex.h"
#include "exporter/etcd/auth_evidence.h"
#include "exporter/etcd/certificate.h"
#include "exporter/etcd/channel.h"
#include "exporter/etcd/cluster.h"
#include "exporter/etcd/connection.h"
#include "exporter/etcd/handshake.h"
#include "exporter/etcd/memory.h"
#include "exporter/etcd/tokens.h"

namespace warden::etcd {

using ConnectionList = std::vector<std::shared_ptr<Connection>>;

// Shared by a cluster and its fan-outs in flight, with what they all need. Thread-safe.
class Connections {
 public:
  Connections(const ClusterOptions& options, const Clock& clock);

  // Those of this moment: the configured ones in their order, then the discovered ones by URL. Who
  // holds the list holds its connections, even those that are forgotten or replaced meanwhile.
  ConnectionList All() WARDEN_EXCLUDES(mutex_);
  // The one to the endpoint, or a new one that nobody else uses.
  std::shared_ptr<Connection> FindOrDial(const config::Endpoint& endpoint) WARDEN_EXCLUDES(mutex_);
  // A new connection for one caller.
  std::shared_ptr<Connection> Dial(const config::Endpoint& endpoint, Traffic traffic,
                                   bool found = false);

  // Draws from a view what lies beyond it: tokens that are of no use any more are dropped, and the
  // view is told whether etcd asks for users. `sent` is the token that its calls began with.
  void LearnFrom(ClusterView& view, const Token& sent, const AuthEvidence& evidence);

  // See Cluster.
  void Discover(const MemberList& members) WARDEN_EXCLUDES(mutex_);
  ChannelStates CountChannels() const WARDEN_EXCLUDES(mutex_);

  const Clock& clock() const { return clock_; }
  const Dialer& dialer() const { return dialer_; }
  Trust& trust() { return trust_; }
  // Why no TLS connection came about, after another look at the server.
  Explanation Explain(const Handshake& handshake, const RpcError& error) {
    return handshake.Explain(error, tls_, trust_, clock_.Now());
  }
  // Of the user that observes, and of the one that takes snapshots and hashes; they may be one.
  TokenCache& tokens() { return tokens_; }
  TokenCache& backup_tokens() { return backup_tokens_ ? *backup_tokens_ : tokens_; }
  ClusterMemory& memory() { return memory_; }
  // Whether the endpoint gets passwords and tokens. Configured endpoints do. Endpoints from member
  // lists do only if TLS proves their identity. True if no user is configured.
  bool TellsUserTo(const config::Endpoint& endpoint) const;
  // The token of a call to the endpoint; empty if the endpoint must not get tokens.
  Token TokenFor(const config::Endpoint& endpoint, const TokenCache& tokens) const {
    return TellsUserTo(endpoint) ? tokens.Current() : Token{};
  }
  // Whether calls to the endpoint carry a client certificate, which may name a user.
  bool ShowsCertificate(const config::Endpoint& endpoint) const {
    return endpoint.tls && !tls_.cert_file.empty();
  }

 private:
  const Clock& clock_;
  const config::TlsConfig tls_;
  const Dialer dialer_;
  SystemResolver resolver_;
  Trust trust_;
  TokenCache tokens_;
  std::optional<TokenCache> backup_tokens_;
  ClusterMemory memory_;
  const std::vector<config::Endpoint> configured_;
  mutable Mutex mutex_;
  ConnectionList members_ WARDEN_GUARDED_BY(mutex_);  // the configured ones first
};

}  // namespace warden::etcd
