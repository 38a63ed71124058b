// Sends GET requests to HTTP servers, including our own daemon. Boost.Beast parses the responses.
// TLS connections are reused, because a handshake costs the server CPU time.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "exporter/base/clock.h"
#include "exporter/base/result.h"
#include "exporter/base/validity.h"
#include "exporter/config/config.h"

namespace warden::http_client {

inline constexpr ErrorReason kPageNotFound{"page_not_found"};  // status 404

struct Response {
  // The body of a 200 response. Fails with kUnauthenticated for status 401 or 403, and with
  // kDeadlineExceeded if the server did not respond in time.
  Result<std::string> body = Status(Code::kUnknown, "not requested");
  bool was_connected = false;         // the server responded, or accepts new connections
  bool has_handshake_failed = false;  // the TLS handshake failed, rather than timed out
  // How far the server's clock is at least ahead of the local one. nullopt without a Date header.
  std::optional<Seconds> clock_offset;
};

// Thread-safe. Follows no redirects and uses no proxy.
class Client {
 public:
  // `tls` is for servers with https://. `clock` outlives the client.
  Client(config::TlsConfig tls, const Clock& clock);
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // `target` is the path with its query.
  Response Get(const config::Endpoint& server, const std::string& target, const Deadline& deadline);

  // Returns the certificates that the server presents, as PEM, in the same way as the next one.
  Result<std::string> GetCertificates(const config::Endpoint& server, const Deadline& deadline);
  // Returns the validity period of the server's certificate. Does not verify the server, and sends
  // no client certificate.
  Result<Validity> GetCertificateExpiry(const config::Endpoint& server, const Deadline& deadline);

 private:
  struct State;
  const std::unique_ptr<State> state_;
};

// Returns the smallest clock offset that explains `date`, which the server's clock showed,
// truncated to seconds, at some point between `sent_at` and `received_at`.
Seconds MinimumClockOffset(WallTime date, WallTime sent_at, WallTime received_at);

}  // namespace warden::http_client
