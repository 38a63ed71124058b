#include "exporter/http_client/stream.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509_vfy.h>

#include <array>

#include "exporter/base/system_roots.h"
#include "exporter/base/tcp_probe.h"

namespace warden::http_client {
namespace {

Status TlsFailure(const std::string& action) {
  const char* reason = ERR_reason_error_string(ERR_peek_last_error());
  std::string message = action + ": " + (reason == nullptr ? "it failed" : reason);
  ERR_clear_error();
  return {Code::kUnavailable, std::move(message)};
}

// OpenSSL was built for Debian, so by default it finds CA certificates only at Debian's paths.
int LoadSystemRoots(SSL_CTX* context) {
  const std::filesystem::path roots = SystemRoots();
  if (!roots.empty() && SSL_CTX_load_verify_file(context, roots.c_str()) != 1) return 0;
  return SSL_CTX_set_default_verify_paths(context);
}

Result<std::unique_ptr<Socket>> ConnectToUnixSocket(std::string_view path) {
  auto socket = std::make_unique<Socket>(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK);
  if (!socket->ConnectUnix(path)) return SocketFailure();
  return socket;
}

}  // namespace

Result<TlsContext> MakeTlsContext(const config::TlsConfig& tls) {
  TlsContext context(SSL_CTX_new(TLS_client_method()), SSL_CTX_free);
  if (context == nullptr) return TlsFailure("prepare TLS");
  if (!tls.insecure_skip_verify) {
    SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
    const int trusts = tls.ca_file.empty()
                           ? LoadSystemRoots(context.get())
                           : SSL_CTX_load_verify_file(context.get(), tls.ca_file.c_str());
    if (trusts != 1) return TlsFailure("read " + tls.ca_file.string());
  }
  if (tls.cert_file.empty()) return context;
  if (SSL_CTX_use_certificate_chain_file(context.get(), tls.cert_file.c_str()) != 1 ||
      SSL_CTX_use_PrivateKey_file(context.get(), tls.key_file.c_str(), SSL_FILETYPE_PEM) != 1) {
    return TlsFailure("read " + tls.cert_file.string() + " and its key");
  }
  return context;
}

Result<std::unique_ptr<Socket>> Connect(const config::Endpoint& server, Resolver& resolver,
                                        const Deadline& deadline) {
  const std::optional<config::HostAndPort> address = config::AddressOf(server);
  if (!address) return ConnectToUnixSocket(server.target.substr(server.target.find(':') + 1));
  WARDEN_ASSIGN_OR_RETURN(TcpConnection connection,
                          ConnectTcp(resolver, address->host, address->port, deadline));
  if (connection.socket != nullptr) return std::move(connection.socket);
  if (connection.answer == TcpAnswer::kRefused) {
    return Status(Code::kUnavailable, "connection refused");
  }
  return Status(Code::kDeadlineExceeded, "the server did not accept the connection in time");
}

template <typename Call>
Result<std::size_t> Stream::Pump(const Call& call) {
  std::array<char, 16384> buffer{};
  while (true) {
    ERR_clear_error();
    const int done = call();
    const int error = SSL_get_error(tls_.get(), done);
    if (error == SSL_ERROR_SSL || error == SSL_ERROR_SYSCALL) return TlsFailure("TLS");
    while (BIO_pending(SSL_get_wbio(tls_.get())) > 0) {
      const int count = BIO_read(SSL_get_wbio(tls_.get()), buffer.data(), buffer.size());
      WARDEN_RETURN_IF_ERROR(
          socket_->Send({buffer.data(), static_cast<std::size_t>(count)}, deadline_));
    }
    if (error != SSL_ERROR_WANT_READ) return static_cast<std::size_t>(std::max(done, 0));
    WARDEN_ASSIGN_OR_RETURN(const std::size_t received, socket_->Receive(buffer, deadline_));
    if (received == 0) return received;
    BIO_write(SSL_get_rbio(tls_.get()), buffer.data(), static_cast<int>(received));
  }
}

Status Stream::Handshake(const TlsContext& context, const std::string& name) {
  tls_.reset(SSL_new(context.get()));
  if (tls_ == nullptr) return TlsFailure("prepare TLS");
  SSL_set_mode(tls_.get(), SSL_MODE_RELEASE_BUFFERS);
  SSL_set_bio(tls_.get(), BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(tls_.get()), name.c_str()) != 1) {
    if (SSL_set1_host(tls_.get(), name.c_str()) != 1) return TlsFailure("expect " + name);
    SSL_set_tlsext_host_name(tls_.get(), name.c_str());
  }
  WARDEN_ASSIGN_OR_RETURN(const std::size_t done, Pump([&] { return SSL_connect(tls_.get()); }));
  if (done == 0) return {Code::kUnavailable, "TLS: the server closed the connection"};
  return {};
}

const X509* Stream::certificate() const {
  return tls_ == nullptr ? nullptr : SSL_get0_peer_certificate(tls_.get());
}

std::string Stream::FormatCertificates() const {
  const std::unique_ptr<BIO, decltype(&BIO_free)> pem(BIO_new(BIO_s_mem()), &BIO_free);
  const STACK_OF(X509)* chain = tls_ == nullptr ? nullptr : SSL_get_peer_cert_chain(tls_.get());
  if (pem == nullptr || chain == nullptr) return "";
  for (int i = 0; i < sk_X509_num(chain); ++i)
    PEM_write_bio_X509(pem.get(), sk_X509_value(chain, i));
  std::string text(BIO_ctrl_pending(pem.get()), '\0');
  BIO_read(pem.get(), text.data(), static_cast<int>(text.size()));
  return text;
}

Status Stream::Write(std::string_view bytes) {
  if (tls_ == nullptr) return socket_->Send(bytes, deadline_);
  const int size = static_cast<int>(bytes.size());
  return Pump([&] { return SSL_write(tls_.get(), bytes.data(), size); }).status();
}

Result<std::size_t> Stream::Read(std::span<char> buffer) {
  if (tls_ == nullptr) return socket_->Receive(buffer, deadline_);
  return Pump([&] { return SSL_read(tls_.get(), buffer.data(), static_cast<int>(buffer.size())); });
}

}  // namespace warden::http_client
