// Channels to etcd: one per endpoint and purpose, with the settings that etcd's servers tolerate.
//
// gRPC continues a handshake only while a call waits, or after the process has used the callback
// interface, as Cluster::Observe does. In a process with only blocking calls, a channel may never
// recover from a failure, so connect again.
#pragma once

#include <grpcpp/channel.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/security/tls_certificate_provider.h>
#include <grpcpp/security/tls_certificate_verifier.h>

#include <memory>
#include <vector>

#include "exporter/base/ip_address.h"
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

// The two ways to dial one cluster. Rotated client certificates and CAs are picked up from their
// files within seconds, without a restart. Thread-safe.
class Dialer {
 public:
  explicit Dialer(const config::TlsConfig& tls);

  // A channel of its own: nothing is shared between two of them, so a full snapshot stream never
  // delays a scrape. Connects at the first call; after a failure tries again within a second.
  std::shared_ptr<grpc::Channel> Dial(const Route& route, Traffic traffic) const;
  // One with TLS where `verifier` alone decides whether the connection may be used.
  std::shared_ptr<grpc::Channel> DialUnverified(
      const Route& route, std::shared_ptr<grpc::experimental::CertificateVerifier> verifier) const;

 private:
  std::shared_ptr<grpc::Channel> DialWith(
      const Route& route, const std::shared_ptr<grpc::ChannelCredentials>& credentials,
      Traffic traffic) const;

  const std::string server_name_;
  const bool has_identity_;
  // Reads the certificate files again every few seconds; nullptr if there are none.
  const std::shared_ptr<grpc::experimental::CertificateProviderInterface> files_;
  const std::shared_ptr<grpc::ChannelCredentials> tls_;
  const std::shared_ptr<grpc::ChannelCredentials> plain_;
};

}  // namespace warden::etcd
