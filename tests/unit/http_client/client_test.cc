#include "exporter/http_client/client.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <set>
#include <string>

#include "exporter/base/http_date.h"
#include "tests/unit/http/web_server.h"
#include "tests/unit/support/fake_clock.h"
#include "tests/unit/support/tcp_port.h"

namespace warden::http_client {
namespace {

using testing::TcpPort;

std::set<std::string> ListOpenSockets() {
  std::set<std::string> sockets;
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
    std::error_code closed;
    const std::string target = std::filesystem::read_symlink(entry, closed);
    if (target.starts_with("socket:")) sockets.insert(target);
  }
  return sockets;
}

class HttpClient : public http::WebServer {
 protected:
  Deadline Soon() const { return {.at = clock_.Steady() + Seconds(10), .stop = {}}; }
  config::Endpoint Server(const std::string& scheme) const {
    return *config::ParseEndpoint(scheme + "://127.0.0.1:" + std::to_string(port_));
  }
  Response Get(const config::Endpoint& server, const config::TlsConfig& tls = {}) const {
    return Client(tls, clock_).Get(server, "/hello", Soon());
  }
  // The body, or the error, for a server that sends these bytes.
  std::string Receive(const std::string& response) const {
    const Result<std::string> body = Get(TcpPort(response).endpoint()).body;
    return body.ok() ? *body : "error: " + body.error().message();
  }

  SystemClock clock_;
};

TEST_F(HttpClient, ReportsTheSignOfTheClockOffset) {
  Start({.listen_addresses = {"127.0.0.1:0"}});
  const auto offset = [&](const Clock& clock) {
    return Client({}, clock).Get(Server("http"), "/hello", Soon()).clock_offset.value();
  };
  EXPECT_EQ(offset(clock_), Seconds(0));
  // The server's clock keeps running, which can add several seconds on a busy host.
  EXPECT_GE(offset(testing::FakeClock(clock_.Now() - Seconds(100))), Seconds(98));
  EXPECT_LE(offset(testing::FakeClock(clock_.Now() + Seconds(100))), -Seconds(60));
}

TEST_F(HttpClient, PresentsAClientCertificate) {
  const testing::CertificateFiles client = ca_.Issue("client");
  StartTls("  client_ca_file: ca.crt\n  client_auth_type: RequireAndVerifyClientCert\n");
  config::TlsConfig tls{.ca_file = ca_.file()};
  EXPECT_FALSE(Get(Server("https"), tls).body.ok());
  EXPECT_GT(Client({}, clock_).GetCertificateExpiry(Server("https"), Soon())->not_after,
            clock_.Now());
  tls.cert_file = client.cert;
  tls.key_file = client.key;
  EXPECT_TRUE(Get(Server("https"), tls).body.ok());
}

TEST_F(HttpClient, VerifiesTheServer) {
  StartTls();
  const testing::CertificateAuthority untrusted_ca(dir_, "stranger");
  const Response refused = Get(Server("https"), {.ca_file = untrusted_ca.file()});
  EXPECT_FALSE(refused.body.ok());
  EXPECT_TRUE(refused.has_handshake_failed);
  config::TlsConfig other_name{.ca_file = ca_.file(), .server_name = "etcd.example.com"};
  EXPECT_FALSE(Get(Server("https"), other_name).body.ok());
  other_name.insecure_skip_verify = true;
  EXPECT_TRUE(Get(Server("https"), other_name).body.ok());
  EXPECT_FALSE(Get(Server("http")).body.ok()) << "plain text on a TLS port";
}

TEST_F(HttpClient, ReusesATlsConnectionUntilTheServerClosesIt) {
  StartTls();
  Client client({.ca_file = ca_.file()}, clock_);
  const std::set<std::string> before = ListOpenSockets();
  ASSERT_TRUE(client.Get(Server("https"), "/hello", Soon()).body.ok());
  const std::set<std::string> connected = ListOpenSockets();
  EXPECT_NE(connected, before);
  ASSERT_TRUE(client.Get(Server("https"), "/hello", Soon()).body.ok());
  EXPECT_EQ(ListOpenSockets(), connected);

  server_.reset();
  const Response refused = client.Get(Server("https"), "/hello", Soon());
  EXPECT_EQ(refused.body.status().code(), Code::kUnavailable);
  EXPECT_FALSE(refused.was_connected);
}

TEST_F(HttpClient, DistinguishesATimeoutFromARefusedConnection) {
  const Deadline deadline{.at = clock_.Steady() + Milliseconds(300), .stop = {}};
  const Response silent =
      Client({}, clock_).Get(TcpPort(TcpPort::Kind::kHangs).endpoint(), "/", deadline);
  EXPECT_EQ(silent.body.status().code(), Code::kDeadlineExceeded);
  EXPECT_TRUE(silent.was_connected);
  EXPECT_FALSE(Get(TcpPort(TcpPort::Kind::kRefuses).endpoint()).was_connected);
}

TEST_F(HttpClient, DistinguishesATimeoutFromAFailedHandshake) {
  const TcpPort port(TcpPort::Kind::kHangs);
  config::Endpoint server = port.endpoint();
  server.tls = true;
  const Deadline deadline{.at = clock_.Steady() + Milliseconds(300), .stop = {}};
  const Response silent = Client({}, clock_).Get(server, "/", deadline);
  EXPECT_EQ(silent.body.status().code(), Code::kDeadlineExceeded);
  EXPECT_FALSE(silent.has_handshake_failed);
}

TEST_F(HttpClient, AcceptsOnlyCompleteResponses) {
  const std::string chunked = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n";
  EXPECT_EQ(Receive(chunked + "1\r\nc\r\n0\r\n\r\n"), "abc");
  for (const std::string& response :
       {chunked, std::string("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nab"), std::string(),
        std::string("SSH-2.0-OpenSSH\r\n"), std::string("HTTP/1.1 302 Found\r\n\r\n")}) {
    EXPECT_TRUE(Receive(response).starts_with("error: ")) << response;
  }
  const TcpPort huge("HTTP/1.1 200 OK\r\nContent-Length: 9000000000\r\n\r\n");
  EXPECT_EQ(Get(huge.endpoint()).body.status().code(), Code::kResourceExhausted);
}

TEST(HttpDate, HasOneFormat) {
  const WallTime date = std::chrono::sys_days(std::chrono::December / 18 / 2026) +
                        std::chrono::hours(14) + std::chrono::minutes(55) + Seconds(3);
  EXPECT_EQ(*ParseDate("Fri, 18 Dec 2026 14:55:03 GMT"), date);
  for (const char* text :
       {"yesterday", "", "Fri, 31 Feb 2026 14:55:03 GMT", "Fri, 31 Dec 9999 23:59:59 GMT"}) {
    EXPECT_EQ(ParseDate(text).status().code(), Code::kInvalidArgument) << text;
  }
  EXPECT_EQ(FormatDate(date + Milliseconds(999)), "Fri, 18 Dec 2026 14:55:03 GMT");
  EXPECT_EQ(FormatDate(WallTime()), "Thu, 01 Jan 1970 00:00:00 GMT");
}

TEST(MinimumClockOffset, AllowsForTruncationAndTheRoundTrip) {
  const WallTime sent_at{Seconds(1000)};
  const WallTime received_at = sent_at + Seconds(2);
  EXPECT_EQ(MinimumClockOffset(WallTime(Seconds(1001)), sent_at, received_at), Seconds(0));
  EXPECT_EQ(MinimumClockOffset(WallTime(Seconds(999)), sent_at, received_at), Seconds(0));
  EXPECT_EQ(MinimumClockOffset(WallTime(Seconds(997)), sent_at, received_at), -Seconds(2));
  EXPECT_EQ(MinimumClockOffset(WallTime(Seconds(1002)), sent_at, received_at), Seconds(0));
  EXPECT_EQ(MinimumClockOffset(WallTime(Seconds(1040)), sent_at, received_at), Seconds(38));
}

}  // namespace
}  // namespace warden::http_client
