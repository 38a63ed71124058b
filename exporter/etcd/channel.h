// Channels to etcd: one per endpoint and purpose, with the settings that etcd's servers tolerate.
//
// gRPC continues a handshake only while a call waits, or after the process has used the callback
// interface, as Cluster::Observe does. In a process with only blocking calls, a channel may never
// recover from a failure, so connect again.
#pragma once

#include <grpcpp/channel.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/security/tls_certificate_verifier.h>
#include <grpcpp/security/tls_credentials_options.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "exporter/base/ip_address.h"
#include "exporter/base/mutex.h"
#include "exporter/config/config.h"

namespace warden::etcd {

// The use of a connection decides how much memory it may take.
enum class Traffic {
  kAnswers,  // single answers, on a connection that stays open
  kStreams,  // also snapshots, which can come faster than they are written to the disk
  kWatch,    // one message can have all keys that a request has deleted
};

// Where to connect. gRPC never gets a host name to resolve, because its resolver ignores
// nsswitch.conf, and waits for DNS even if /etc/hosts has the name.
struct Route {
  config::Endpoint endpoint;
  std::vector<IpAddress> addresses = {};  // of its host name; empty if it has none
};

// The two ways to dial one cluster. A channel keeps the certificates and CAs that the files held
// when it was dialled, so dial again after a rotation. Thread-safe.
class Dialer {
 public:
  explicit Dialer(config::TlsConfig tls);

  // Reads the TLS files again, and returns a number that grows whenever one of them has changed.
  std::uint64_t ReloadFiles() const WARDEN_EXCLUDES(mutex_);

  // A channel of its own: nothing is shared between two of them, so a full snapshot stream never
  // delays a scrape. Connects at the first call; after a failure tries again within a second.
  std::shared_ptr<grpc::Channel> Dial(const Route& route, Traffic traffic) const;
  // One with TLS where `verifier` alone decides whether the connection may be used.
  std::shared_ptr<grpc::Channel> DialUnverified(
      const Route& route, std::shared_ptr<grpc::experimental::CertificateVerifier> verifier) const;

 private:
  void SetCertificates(grpc::experimental::TlsChannelCredentialsOptions& options) const
      WARDEN_EXCLUDES(mutex_);
  std::shared_ptr<grpc::Channel> DialWith(
      const Route& route, const std::shared_ptr<grpc::ChannelCredentials>& credentials,
      Traffic traffic) const;

  const config::TlsConfig tls_;
  mutable Mutex mutex_;
  // The last content of each file. gRPC aborts on empty text, but only fails the handshake on this.
  mutable std::string ca_ WARDEN_GUARDED_BY(mutex_) = "unread";
  mutable std::string cert_ WARDEN_GUARDED_BY(mutex_) = "unread";
  mutable std::string key_ WARDEN_GUARDED_BY(mutex_) = "unread";
  mutable std::uint64_t generation_ WARDEN_GUARDED_BY(mutex_) = 0;
};

}  // namespace warden::etcd
