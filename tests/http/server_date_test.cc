#include "exporter/http/server_date.h"

#include <gtest/gtest.h>

#include <string>

#include "exporter/http/date.h"
#include "tests/http/web_server.h"
#include "tests/support/fake_clock.h"
#include "tests/support/tcp_port.h"

namespace warden::http {
namespace {

using std::chrono::sys_days;
using testing::TcpPort;

class ServerDate : public WebServer {
 protected:
  Result<Seconds> Measure(const Peer& server, const Clock& clock) const {
    return MeasureClockOffset(server, clock, {.at = clock_.Steady() + Seconds(10), .stop = {}});
  }
  Peer Server(std::optional<config::TlsConfig> tls = {}) const {
    return {.address = {"127.0.0.1", static_cast<std::uint16_t>(port_)}, .tls = std::move(tls)};
  }
  config::TlsConfig Trusting(const testing::CertificateAuthority& authority) const {
    return {.ca_file = authority.file(), .cert_file = {}, .key_file = {}, .server_name = {}};
  }

  const SystemClock clock_;
};

TEST_F(ServerDate, TellsAClockThatIsAheadFromOneThatIsBehind) {
  Start({.listen_addresses = {"127.0.0.1:0"}});
  const auto same = Measure(Server(), clock_);
  ASSERT_TRUE(same.ok()) << same.status().message();
  EXPECT_EQ(*same, Seconds(0));
  const testing::FakeClock slow(clock_.Now() - Seconds(100));
  const testing::FakeClock fast(clock_.Now() + Seconds(100));
  // The server's own clock went on meanwhile, by some seconds on a busy machine.
  EXPECT_GE(*Measure(Server(), slow), Seconds(98));
  EXPECT_LE(*Measure(Server(), fast), -Seconds(60));
}

TEST_F(ServerDate, NeedsWhatTheServerNeeds) {
  const CertificateFiles client = ca_.Issue("client");
  StartTls("  client_ca_file: ca.crt\n  client_auth_type: RequireAndVerifyClientCert\n");
  config::TlsConfig tls = Trusting(ca_);
  EXPECT_FALSE(Measure(Server(tls), clock_).ok()) << "without a certificate";
  tls.cert_file = client.cert;
  tls.key_file = client.key;
  const auto measured = Measure(Server(tls), clock_);
  ASSERT_TRUE(measured.ok()) << measured.status().message();
  EXPECT_EQ(*measured, Seconds(0));
}

TEST_F(ServerDate, IsNotAskedOfAnother) {
  StartTls();
  const testing::CertificateAuthority stranger(dir_, "stranger");
  EXPECT_EQ(Measure(Server(Trusting(stranger)), clock_).status().code(), Code::kUnavailable);
  config::TlsConfig other_name = Trusting(ca_);
  other_name.server_name = "etcd.example.com";
  EXPECT_EQ(Measure(Server(other_name), clock_).status().code(), Code::kUnavailable);
  other_name.insecure_skip_verify = true;
  EXPECT_TRUE(Measure(Server(other_name), clock_).ok());
  EXPECT_FALSE(Measure(Server(), clock_).ok()) << "plain text on a TLS port";
}

TEST_F(ServerDate, IsNotWaitedForBeyondTheDeadline) {
  const TcpPort silent(TcpPort::Kind::kHangs);
  const std::string url = silent.endpoint().url;
  const auto port = static_cast<std::uint16_t>(std::stoi(url.substr(url.rfind(':') + 1)));
  const Deadline soon{.at = clock_.Steady() + Milliseconds(50), .stop = {}};
  EXPECT_EQ(
      MeasureClockOffset({.address = {"127.0.0.1", port}, .tls = {}}, clock_, soon).status().code(),
      Code::kDeadlineExceeded);
}

TEST(ServerDateFormat, IsThatOfHttp) {
  const auto date =
      FindDate("HTTP/1.1 200 OK\r\nServer: x\r\ndate: Fri, 18 Dec 2026 14:55:03 GMT\r\n");
  ASSERT_TRUE(date.ok()) << date.status().message();
  EXPECT_EQ(*date, WallTime(sys_days(std::chrono::December / 18 / 2026) + std::chrono::hours(14) +
                            std::chrono::minutes(55) + Seconds(3)));
  EXPECT_EQ(FindDate("HTTP/1.1 200 OK\r\n").status().code(), Code::kNotFound);
  for (const char* head :
       {"Date: yesterday\r\n", "Date:", "Date: Fri, 31 Feb 2026 14:55:03 GMT\r\n",
        "Date: Fri, 31 Dec 9999 23:59:59 GMT\r\n"}) {
    EXPECT_EQ(FindDate(head).status().code(), Code::kInvalidArgument) << head;
  }
  EXPECT_EQ(FormatDate(*date + Milliseconds(999)), "Fri, 18 Dec 2026 14:55:03 GMT");
  EXPECT_EQ(FormatDate(WallTime()), "Thu, 01 Jan 1970 00:00:00 GMT");
}

TEST(ServerDateFormat, ExplainsASecondAndTheWay) {
  const WallTime asked{Seconds(1000)};
  const WallTime answered = asked + Seconds(2);
  EXPECT_EQ(CertainOffset(WallTime(Seconds(1001)), asked, answered), Seconds(0));
  EXPECT_EQ(CertainOffset(WallTime(Seconds(999)), asked, answered), Seconds(0));
  EXPECT_EQ(CertainOffset(WallTime(Seconds(997)), asked, answered), -Seconds(2));
  EXPECT_EQ(CertainOffset(WallTime(Seconds(1002)), asked, answered), Seconds(0));
  EXPECT_EQ(CertainOffset(WallTime(Seconds(1040)), asked, answered), Seconds(38));
}

}  // namespace
}  // namespace warden::http
