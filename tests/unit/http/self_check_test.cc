#include "exporter/http/self_check.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <thread>

#include "tests/unit/http/web_server.h"
#include "tests/unit/support/tcp_port.h"
#include "tests/unit/support/tries.h"
#include "tests/unit/support/wait.h"

namespace warden::http {
namespace {

using testing::TcpPort;

class SelfCheck : public WebServer {
 protected:
  Status Check(const std::string& listen_address, Milliseconds patience = Seconds(10)) {
    return CheckAnswers(resolver_, listen_address, port_,
                        {.at = clock_.Steady() + patience, .stop = {}});
  }
  // An address of 127.0.0.1 that is not the server's.
  Status Check(const TcpPort& port, Milliseconds patience = Milliseconds(100)) {
    return CheckAnswers(resolver_, "127.0.0.1:0", NumberOf(port),
                        {.at = clock_.Steady() + patience, .stop = {}});
  }

  static int NumberOf(const TcpPort& port) {
    const std::string url = port.endpoint().url;
    return std::stoi(url.substr(url.rfind(':') + 1));
  }

  SystemClock clock_;
  SystemResolver resolver_{clock_};
};

TEST_F(SelfCheck, SucceedsWhereAServerTakesConnectionsUp) {
  Start({.listen_addresses = {":0"}});
  for (const char* address : {":0", "127.0.0.1:0", "0.0.0.0:0", "localhost:0"}) {
    EXPECT_EQ(Check(address).message(), "") << address;
  }
}

TEST_F(SelfCheck, NeedsNeitherTlsNorACertificate) {
  StartTls("  client_ca_file: ca.crt\n  client_auth_type: RequireAndVerifyClientCert\n");
  EXPECT_EQ(Check("127.0.0.1:0").message(), "");
}

TEST_F(SelfCheck, IsNoRequest) {
  // One request an hour, and that one goes to somebody else.
  StartWith("rate_limit:\n  interval: 1h\n  burst: 1\n");
  EXPECT_EQ(Check("127.0.0.1:0").message(), "");
  EXPECT_EQ(Get(port_, "/hello").code, 200);
  EXPECT_EQ(Seen(1), (std::multiset<std::string>{"/hello 200"}));
}

TEST_F(SelfCheck, FailsWhereNobodyListens) {
  const TcpPort refusing(TcpPort::Kind::kRefuses);
  EXPECT_EQ(Check(refusing, Seconds(10)).code(), Code::kUnavailable);
}

TEST_F(SelfCheck, TakesAnAnswerThatIsThereAtTheDeadline) {
  const TcpPort refusing(TcpPort::Kind::kRefuses);
  EXPECT_TRUE(testing::PassesOnce(
      [&] { return Check(refusing, Seconds(0)).code() == Code::kUnavailable; }));
}

TEST_F(SelfCheck, FailsWhereConnectionsAreLeftWaiting) {
  const TcpPort hanging(TcpPort::Kind::kHangs);
  EXPECT_EQ(Check(hanging).code(), Code::kDeadlineExceeded);
}

TEST_F(SelfCheck, FailsOnceEveryThreadHangs) {
  std::promise<void> release;
  const std::shared_future<void> released = release.get_future().share();
  std::atomic<int> hanging{0};
  more_routes_.push_back(MakeRoute("GET", "/hang", [&](const Request&) {
    ++hanging;
    released.wait();
    return Response{.body = "late\n", .headers = {}};
  }));
  Start({.listen_addresses = {}, .threads = 2});
  std::vector<std::jthread> clients;
  for (int i = 0; i < 2; ++i) clients.emplace_back([this] { Get(port_, "/hang"); });
  testing::WaitWhile([&] { return hanging < 2; });
  EXPECT_EQ(Check("127.0.0.1:0", Milliseconds(100)).code(), Code::kDeadlineExceeded);
  release.set_value();
  EXPECT_EQ(Check("127.0.0.1:0").message(), "");
}

TEST_F(SelfCheck, EndsAtAStop) {
  const TcpPort hanging(TcpPort::Kind::kHangs);
  std::stop_source stop;
  stop.request_stop();
  const Status checked =
      CheckAnswers(resolver_, "127.0.0.1:0", NumberOf(hanging),
                   {.at = clock_.Steady() + Seconds(60), .stop = stop.get_token()});
  EXPECT_EQ(checked.code(), Code::kCancelled);
}

}  // namespace
}  // namespace warden::http
