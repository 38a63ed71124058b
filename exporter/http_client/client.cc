#include "exporter/http_client/client.h"

#include <array>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <map>
#include <utility>

#include "exporter/base/http_date.h"
#include "exporter/base/mutex.h"
#include "exporter/base/permits.h"
#include "exporter/base/x509.h"
#include "exporter/http_client/stream.h"

namespace warden::http_client {
namespace {

namespace beast = boost::beast;
using Message = beast::http::response<beast::http::string_body>;

// etcd's metrics are about 150 kB, or 1.5 MB with --metrics=extensive.
constexpr std::size_t kBodyBytesMax = std::size_t{8} << 20;
constexpr std::size_t kUnparsedBytesMax = std::size_t{64} << 10;
// After this time, the certificate files are read again.
constexpr Seconds kContextAgeMax{60};
// A connection is reopened after this time, so that changed certificates take effect.
constexpr Seconds kConnectionAgeMax{600};
// The process-wide limit on idle connections, because each one uses a file descriptor.
constexpr int kIdleConnectionsMax = 100;
// The time reserved for a new connection, in case a reused one times out.
constexpr Milliseconds kReconnectTimeout{500};

Permits::Permit TakeKeepAlivePermit() {
  static Permits permits;
  return permits.TryTake(kIdleConnectionsMax);
}

Result<Message> ReadMessage(Stream& stream) {
  beast::http::response_parser<beast::http::string_body> parser;
  // Boost 1.74 does not notice a Content-Length above the limit if the parser is eager.
  parser.body_limit(kBodyBytesMax);
  std::string unparsed;
  std::array<char, 16384> buffer{};
  beast::error_code error;
  while (!parser.is_done() && !error) {
    WARDEN_ASSIGN_OR_RETURN(const std::size_t count, stream.Read(buffer));
    if (count == 0 && !parser.is_header_done()) error = beast::http::error::partial_message;
    if (count == 0 && !error) parser.put_eof(error);
    unparsed.append(buffer.data(), count);
    while (!unparsed.empty() && !parser.is_done() && !error) {
      unparsed.erase(0, parser.put(boost::asio::buffer(unparsed), error));
    }
    if (error == beast::http::error::need_more && unparsed.size() < kUnparsedBytesMax) error = {};
  }
  if (!error) return parser.release();
  if (error == beast::http::error::body_limit) {
    return Status(Code::kResourceExhausted, "the response exceeds 8 MiB");
  }
  return Status(Code::kUnavailable, "the server did not respond with HTTP: " + error.message());
}

Result<std::string> TakeBody(Message message) {
  const unsigned status = message.result_int();
  if (status == 200) return std::move(message.body());
  return Status(status == 401 || status == 403 ? Code::kUnauthenticated : Code::kUnavailable,
                "the server responded with status " + std::to_string(status), {},
                status == 404 ? kPageNotFound : ErrorReason());
}

std::string HostOf(const config::Endpoint& server) {
  const auto address = config::AddressOf(server);
  return address ? address->host : "localhost";
}

}  // namespace

struct OpenConnection {
  std::unique_ptr<Stream> stream;
  SteadyTime opened;
  Permits::Permit permit;  // null: the connection is closed after its request
};

struct Client::State {
  State(config::TlsConfig its_tls, const Clock& its_clock)
      : tls(std::move(its_tls)), clock(its_clock), resolver(its_clock) {}

  Result<TlsContext> GetContext() WARDEN_EXCLUDES(mutex) {
    {
      const MutexLock lock(mutex);
      if (context != nullptr && clock.Steady() - context_created < kContextAgeMax) return context;
    }
    WARDEN_ASSIGN_OR_RETURN(TlsContext fresh, MakeTlsContext(tls));
    const MutexLock lock(mutex);
    context_created = clock.Steady();
    return context = std::move(fresh);
  }

  Status Handshake(Stream& stream, const config::Endpoint& server) {
    WARDEN_ASSIGN_OR_RETURN(const TlsContext current, GetContext());
    return stream.Handshake(current, tls.server_name.empty() ? HostOf(server) : tls.server_name);
  }

  std::optional<OpenConnection> TakeIdleConnection(const config::Endpoint& server)
      WARDEN_EXCLUDES(mutex) {
    const MutexLock lock(mutex);
    std::erase_if(idle, [now = clock.Steady()](const auto& each) {
      return now - each.second.opened > kConnectionAgeMax;
    });
    auto node = idle.extract(server.url);
    return node.empty() ? std::nullopt : std::optional(std::move(node.mapped()));
  }

  // Fails only if no complete response arrives.
  Result<Response> SendRequest(OpenConnection connection, const config::Endpoint& server,
                               const std::string& target) WARDEN_EXCLUDES(mutex) {
    const auto address = config::AddressOf(server);
    const WallTime sent_at = clock.Now();
    WARDEN_RETURN_IF_ERROR(connection.stream->Write(
        "GET " + target + " HTTP/1.1\r\nHost: " + (address ? Format(*address) : HostOf(server)) +
        "\r\nUser-Agent: etcd-warden\r\n" + (connection.permit ? "" : "Connection: close\r\n") +
        "\r\n"));
    WARDEN_ASSIGN_OR_RETURN(Message message, ReadMessage(*connection.stream));
    Response response{.was_connected = true};
    const auto header = message[beast::http::field::date];
    if (const auto date = ParseDate({header.data(), header.size()}); date.ok()) {
      response.clock_offset = MinimumClockOffset(*date, sent_at, clock.Now());
    }
    if (connection.permit && message.keep_alive() && message.result_int() == 200) {
      const MutexLock lock(mutex);
      idle.try_emplace(server.url, std::move(connection));
    }
    response.body = TakeBody(std::move(message));
    return response;
  }

  const config::TlsConfig tls;
  const Clock& clock;
  SystemResolver resolver;
  Mutex mutex;
  TlsContext context WARDEN_GUARDED_BY(mutex);
  SteadyTime context_created WARDEN_GUARDED_BY(mutex);
  std::map<std::string, OpenConnection> idle WARDEN_GUARDED_BY(mutex);  // by URL
};

Client::Client(config::TlsConfig tls, const Clock& clock)
    : state_(std::make_unique<State>(std::move(tls), clock)) {}

Client::~Client() = default;

Response Client::Get(const config::Endpoint& server, const std::string& target,
                     const Deadline& deadline) {
  if (std::optional<OpenConnection> idle = state_->TakeIdleConnection(server)) {
    const auto reserve =
        std::min<Nanoseconds>(kReconnectTimeout, (deadline.at - state_->clock.Steady()) / 4);
    idle->stream->set_deadline({.at = deadline.at - reserve, .stop = deadline.stop});
    Result<Response> response = state_->SendRequest(*std::move(idle), server, target);
    if (response.ok()) return *std::move(response);
    // On an open connection, a dead host looks like a hung server. A new one tells them apart.
    if (response.error().code() == Code::kDeadlineExceeded) {
      const Status connected = Connect(server, state_->resolver, deadline).status();
      return {.body = connected.ok() ? response.error() : connected,
              .was_connected = connected.ok()};
    }
  }
  Result<std::unique_ptr<Socket>> socket = Connect(server, state_->resolver, deadline);
  if (!socket.ok()) return {.body = socket.error()};
  OpenConnection connection;
  connection.stream = std::make_unique<Stream>(*std::move(socket), deadline);
  connection.opened = state_->clock.Steady();
  if (server.tls) {
    const Status handshake = state_->Handshake(*connection.stream, server);
    if (!handshake.ok()) {
      const bool was_silent =
          handshake.code() == Code::kDeadlineExceeded || handshake.code() == Code::kCancelled;
      return {.body = handshake, .was_connected = true, .has_handshake_failed = !was_silent};
    }
    connection.permit = TakeKeepAlivePermit();
  }
  Result<Response> response = state_->SendRequest(std::move(connection), server, target);
  if (!response.ok()) return {.body = response.error(), .was_connected = true};
  return *std::move(response);
}

Result<std::string> Client::GetCertificates(const config::Endpoint& server,
                                            const Deadline& deadline) {
  WARDEN_ASSIGN_OR_RETURN(const TlsContext context, MakeTlsContext({.insecure_skip_verify = true}));
  WARDEN_ASSIGN_OR_RETURN(auto socket, Connect(server, state_->resolver, deadline));
  Stream stream(std::move(socket), deadline);
  const Status handshake = stream.Handshake(context, HostOf(server));
  if (stream.certificate() == nullptr) {
    return handshake.ok() ? Status(Code::kNotFound, "the server has no certificate") : handshake;
  }
  return stream.FormatCertificates();
}

Result<Validity> Client::GetCertificateExpiry(const config::Endpoint& server,
                                              const Deadline& deadline) {
  WARDEN_ASSIGN_OR_RETURN(const std::string pem, GetCertificates(server, deadline));
  WARDEN_ASSIGN_OR_RETURN(const auto chain, ParseCertificates(pem, "the handshake"));
  return ValidityOf(chain.front().get());
}

Seconds MinimumClockOffset(WallTime date, WallTime sent_at, WallTime received_at) {
  if (date > received_at) return std::chrono::floor<Seconds>(date - received_at);
  const WallTime latest = date + Seconds(1);
  return latest < sent_at ? -std::chrono::floor<Seconds>(sent_at - latest) : Seconds(0);
}

}  // namespace warden::http_client
