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
#include <utility>

#include "exporter/base/files.h"
#include "exporter/base/text.h"

// Since version 1.65, libgrpc logs through Abseil.
#define WARDEN_GRPC_LOGS_TO_ABSEIL (GRPC_CPP_VERSION_MAJOR > 1 || GRPC_CPP_VERSION_MINOR >= 65)
#if WARDEN_GRPC_LOGS_TO_ABSEIL
#include <absl/log/globals.h>
#endif

namespace warden::etcd {
namespace {

constexpr std::size_t kPemBytesMax = 16UL * 1024 * 1024;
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

using VerifierPtr = std::shared_ptr<grpc::experimental::CertificateVerifier>;

// A file is briefly empty or missing while it is rewritten, so `text` then stays as it was.
bool ReloadPem(const std::filesystem::path& file, std::string& text) {
  if (file.empty()) return false;
  const Result<std::string> read = PosixFiles().ReadAll(file, kPemBytesMax);
  if (!read.ok() || read->empty() || *read == text) return false;
  text = *read;
  return true;
}

// A copy of the options would lose the client's certificate with gRPC 1.83.
std::shared_ptr<grpc::ChannelCredentials> UnverifiedCredentials(
    grpc::experimental::TlsChannelCredentialsOptions&& options, VerifierPtr verifier) {
  options.set_verify_server_certs(false);
  options.set_check_call_host(false);
  options.set_certificate_verifier(std::move(verifier));
  return grpc::experimental::TlsCredentials(options);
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

Dialer::Dialer(config::TlsConfig tls) : tls_(std::move(tls)) {
  PrepareGrpc();
  ReloadFiles();
}

std::uint64_t Dialer::ReloadFiles() const {
  MutexLock lock(mutex_);
  if (ReloadPem(tls_.ca_file, ca_)) ++generation_;
  if (ReloadPem(tls_.cert_file, cert_)) ++generation_;
  if (ReloadPem(tls_.key_file, key_)) ++generation_;
  return generation_;
}

void Dialer::SetCertificates(grpc::experimental::TlsChannelCredentialsOptions& options) const {
  ReloadFiles();
  MutexLock lock(mutex_);
  // gRPC's own file watcher would abort the process when it reads an empty certificate or key.
  const std::vector<grpc::experimental::IdentityKeyCertPair> identity = {
      {.private_key = key_, .certificate_chain = cert_}};
  options.set_certificate_provider(
      std::make_shared<grpc::experimental::StaticDataCertificateProvider>(ca_, identity));
  if (!tls_.cert_file.empty()) options.watch_identity_key_cert_pairs();
}

std::shared_ptr<grpc::Channel> Dialer::Dial(const Route& route, Traffic traffic) const {
  if (!route.endpoint.tls) return DialWith(route, grpc::InsecureChannelCredentials(), traffic);
  grpc::experimental::TlsChannelCredentialsOptions options;
  if (!tls_.cert_file.empty() || !tls_.ca_file.empty()) SetCertificates(options);
  // Without watched roots gRPC trusts the system's.
  if (!tls_.ca_file.empty()) options.watch_root_certs();
  if (!tls_.insecure_skip_verify)
    return DialWith(route, grpc::experimental::TlsCredentials(options), traffic);
  auto accept_all = std::make_shared<grpc::experimental::NoOpCertificateVerifier>();
  return DialWith(route, UnverifiedCredentials(std::move(options), std::move(accept_all)), traffic);
}

std::shared_ptr<grpc::Channel> Dialer::DialUnverified(const Route& route,
                                                      VerifierPtr verifier) const {
  grpc::experimental::TlsChannelCredentialsOptions options;
  if (!tls_.cert_file.empty()) SetCertificates(options);
  return DialWith(route, UnverifiedCredentials(std::move(options), std::move(verifier)),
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
  if (endpoint.tls && !tls_.server_name.empty()) {
    arguments.SetSslTargetNameOverride(tls_.server_name);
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
