#include "exporter/etcd/channel.h"

#include <absl/synchronization/mutex.h>
#include <grpc/support/log.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/resource_quota.h>
#include <grpcpp/security/tls_certificate_provider.h>
#include <grpcpp/security/tls_credentials_options.h>
#include <grpcpp/support/channel_arguments.h>
#include <grpcpp/version_info.h>

#include <algorithm>
#include <array>
#include <utility>

#include "exporter/base/shared.h"
#include "exporter/base/text.h"

// Since version 1.65, libgrpc logs through Abseil.
#define WARDEN_GRPC_LOGS_TO_ABSEIL (GRPC_CPP_VERSION_MAJOR > 1 || GRPC_CPP_VERSION_MINOR >= 65)
#if WARDEN_GRPC_LOGS_TO_ABSEIL
#include <absl/log/globals.h>
#endif

namespace warden::etcd {
namespace {

using grpc::experimental::FileWatcherCertificateProvider;

constexpr unsigned kRefreshSeconds = 5;
constexpr int kReconnectMinMs = 100;
constexpr int kReconnectMaxMs = 1'000;
constexpr int kConnectTimeoutMs = 5'000;
// etcd's server closes connections that ping more often than every 5 s, or without a call in
// flight.
constexpr int kKeepaliveMs = 15'000;
constexpr int kKeepaliveTimeoutMs = 10'000;
// Limit of one answer, or of one piece of a snapshot. The longest normal answer is the list of a
// million leases. A value is smaller than etcd's limit for requests, which is 1.5 MiB by default.
constexpr int kAnswerBytesMax = 16 * 1024 * 1024;
// Limit of one message of a watch: a million deleted keys of 110 bytes.
constexpr int kWatchBytesMax = 128 * 1024 * 1024;
// libgrpc compares a message with its limit only once it has all of it, but ends a call that would
// take more memory than the connection may have. While the disk is slow, libgrpc receives up to
// some 40 MB of a snapshot in advance, which must not end the call.
constexpr std::size_t BytesMax(Traffic traffic) {
  if (traffic == Traffic::kWatch) return 2UL * kWatchBytesMax;
  return (traffic == Traffic::kStreams ? 8UL : 2UL) * kAnswerBytesMax;
}

using ProviderPtr = std::shared_ptr<grpc::experimental::CertificateProviderInterface>;
using VerifierPtr = std::shared_ptr<grpc::experimental::CertificateVerifier>;

// gRPC starts a thread for each provider, so all connections with the same files share one.
ProviderPtr WatchFiles(const config::TlsConfig& tls) {
  if (tls.cert_file.empty() && tls.ca_file.empty()) return nullptr;
  static SharedByKey<std::array<std::string, 3>, FileWatcherCertificateProvider> providers;
  const std::string key_file = tls.cert_file.empty() ? "" : std::string(tls.key_file);
  return providers.Get({key_file, tls.cert_file, tls.ca_file}, [&] {
    return std::make_shared<FileWatcherCertificateProvider>(key_file, tls.cert_file, tls.ca_file,
                                                            kRefreshSeconds);
  });
}

// With the client's certificate, if there is one.
grpc::experimental::TlsChannelCredentialsOptions OptionsWith(const ProviderPtr& files,
                                                             bool has_identity) {
  grpc::experimental::TlsChannelCredentialsOptions options;
  if (files != nullptr) options.set_certificate_provider(files);
  if (has_identity) options.watch_identity_key_cert_pairs();
  return options;
}

// A copy of the options would lose the client's certificate with gRPC 1.83.
std::shared_ptr<grpc::ChannelCredentials> UnverifiedCredentials(
    grpc::experimental::TlsChannelCredentialsOptions&& options, VerifierPtr verifier) {
  options.set_verify_server_certs(false);
  options.set_check_call_host(false);
  options.set_certificate_verifier(std::move(verifier));
  return grpc::experimental::TlsCredentials(options);
}

std::shared_ptr<grpc::ChannelCredentials> TlsCredentials(const config::TlsConfig& tls,
                                                         const ProviderPtr& files) {
  auto options = OptionsWith(files, !tls.cert_file.empty());
  // Without watched roots gRPC trusts the system's.
  if (!tls.ca_file.empty()) options.watch_root_certs();
  if (!tls.insecure_skip_verify) return grpc::experimental::TlsCredentials(options);
  return UnverifiedCredentials(std::move(options),
                               std::make_shared<grpc::experimental::NoOpCertificateVerifier>());
}

// A target has one address family, so a mixed list has its IPv4 addresses in the mapped form.
std::string FormatTarget(const Route& route) {
  if (route.addresses.empty()) return route.endpoint.target;
  const bool is_ipv4 = std::ranges::all_of(route.addresses, IsIpv4);
  const std::uint16_t port = config::AddressOf(route.endpoint).value().port;
  std::vector<std::string> parts;
  for (const IpAddress& address : route.addresses) {
    const std::string prefix = !is_ipv4 && IsIpv4(address) ? "::ffff:" : "";
    parts.push_back(config::Format({prefix + FormatIpAddress(address), port}));
  }
  return (is_ipv4 ? "ipv4:" : "ipv6:") + Join(parts, ",");
}

void PrepareGrpc() {
  static const bool prepared = [] {
  // libgrpc writes to stderr on its own; every failure reaches us as a status as well.
#if WARDEN_GRPC_LOGS_TO_ABSEIL
    absl::SetMinLogLevel(absl::LogSeverityAtLeast::kFatal);
#else
    gpr_set_log_function([](gpr_log_func_args*) {});
#endif
    // Debian's Abseil looks for lock cycles at every lock of libgrpc, under one global lock.
    absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
    return true;
  }();
  (void)prepared;
}

}  // namespace

Dialer::Dialer(const config::TlsConfig& tls)
    : server_name_(tls.server_name),
      has_identity_(!tls.cert_file.empty()),
      files_((PrepareGrpc(), WatchFiles(tls))),
      tls_(TlsCredentials(tls, files_)),
      plain_(grpc::InsecureChannelCredentials()) {}

std::shared_ptr<grpc::Channel> Dialer::Dial(const Route& route, Traffic traffic) const {
  return DialWith(route, route.endpoint.tls ? tls_ : plain_, traffic);
}

std::shared_ptr<grpc::Channel> Dialer::DialUnverified(const Route& route,
                                                      VerifierPtr verifier) const {
  return DialWith(route,
                  UnverifiedCredentials(OptionsWith(files_, has_identity_), std::move(verifier)),
                  Traffic::kAnswers);
}

std::shared_ptr<grpc::Channel> Dialer::DialWith(
    const Route& route, const std::shared_ptr<grpc::ChannelCredentials>& credentials,
    Traffic traffic) const {
  grpc::ChannelArguments arguments;
  arguments.SetMaxReceiveMessageSize(traffic == Traffic::kWatch ? kWatchBytesMax : kAnswerBytesMax);
  grpc::ResourceQuota quota;
  quota.Resize(BytesMax(traffic));
  arguments.SetResourceQuota(quota);
  // etcd compresses nothing, and a small message could become a large one.
  arguments.SetInt(GRPC_COMPRESSION_CHANNEL_ENABLED_ALGORITHMS_BITSET, 1);
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, kReconnectMinMs);
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, kReconnectMaxMs);
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, kConnectTimeoutMs);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, kKeepaliveMs);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kKeepaliveTimeoutMs);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_PERMIT_WITHOUT_CALLS, 0);
  const config::Endpoint& endpoint = route.endpoint;
  if (endpoint.tls && !server_name_.empty()) {
    arguments.SetSslTargetNameOverride(server_name_);
  } else if (endpoint.target.starts_with("unix:")) {
    // Newer versions of libgrpc would look for the socket's path in the server's certificate.
    arguments.SetString(GRPC_ARG_DEFAULT_AUTHORITY, "localhost");
  } else if (!route.addresses.empty()) {
    // The server's certificate must have the name, not the address.
    arguments.SetString(GRPC_ARG_DEFAULT_AUTHORITY,
                        config::Format(config::AddressOf(endpoint).value()));
  }
  return grpc::CreateCustomChannel(FormatTarget(route), credentials, arguments);
}

}  // namespace warden::etcd
