// One connection to a server, with or without TLS, on which every operation has a deadline.
#pragma once

#include <openssl/ssl.h>

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "exporter/base/resolver.h"
#include "exporter/base/socket.h"
#include "exporter/config/config.h"

namespace warden::http_client {

using TlsContext = std::shared_ptr<SSL_CTX>;
// Reads the files that `tls` names.
Result<TlsContext> MakeTlsContext(const config::TlsConfig& tls);

// Fails with kDeadlineExceeded if the server neither accepts nor refuses the connection.
Result<std::unique_ptr<Socket>> Connect(const config::Endpoint& server, Resolver& resolver,
                                        const Deadline& deadline);

class Stream {
 public:
  Stream(std::unique_ptr<Socket> socket, Deadline deadline)
      : socket_(std::move(socket)), deadline_(std::move(deadline)) {}

  void set_deadline(Deadline deadline) { deadline_ = std::move(deadline); }

  // `name` is the host name or the address that the server's certificate must have.
  Status Handshake(const TlsContext& context, const std::string& name);
  // The certificate that the server has presented, even if the handshake failed; null if none.
  const X509* certificate() const;
  // That certificate and its intermediates, as PEM.
  std::string FormatCertificates() const;

  Status Write(std::string_view bytes);
  // Returns the number of bytes that were read, and 0 at the end.
  Result<std::size_t> Read(std::span<char> buffer);

 private:
  // Repeats a call of OpenSSL, and moves its bytes to and from the socket. OpenSSL does not get
  // the socket itself, because its writes would raise SIGPIPE. Returns 0 at the end.
  template <typename Call>
  Result<std::size_t> Pump(const Call& call);

  const std::unique_ptr<Socket> socket_;
  Deadline deadline_;
  std::unique_ptr<SSL, decltype(&SSL_free)> tls_{nullptr, SSL_free};
};

}  // namespace warden::http_client
