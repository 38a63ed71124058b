#include "exporter/base/tcp_probe.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/unit/support/tries.h"

namespace warden {
namespace {

// A port of 127.0.0.1 that is taken, and answers once it listens.
class Port {
 public:
  Port() : fd_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    EXPECT_EQ(bind(fd_, reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);
    socklen_t size = sizeof(address);
    EXPECT_EQ(getsockname(fd_, reinterpret_cast<sockaddr*>(&address), &size), 0);
    number_ = ntohs(address.sin_port);
  }
  ~Port() { close(fd_); }
  Port(const Port&) = delete;
  Port& operator=(const Port&) = delete;
  void Listen(int backlog = 4) const { EXPECT_EQ(listen(fd_, backlog), 0); }
  // Does not wait for the answer.
  void ConnectTo(const Port& other) const {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    address.sin_port = htons(other.number());
    fcntl(fd_, F_SETFL, O_NONBLOCK);
    connect(fd_, reinterpret_cast<const sockaddr*>(&address), sizeof(address));
  }
  std::uint16_t number() const { return number_; }

 private:
  int fd_;
  std::uint16_t number_ = 0;
};

Deadline In(Milliseconds time, std::stop_token stop = {}) {
  return {.at = std::chrono::steady_clock::now() + time, .stop = std::move(stop)};
}

class TcpProbe : public ::testing::Test {
 protected:
  SystemClock clock_;
  SystemResolver resolver_{clock_};
};

TEST_F(TcpProbe, TellsAListenerFromAPortWithoutOne) {
  const Port port;
  EXPECT_EQ(*AskTcp(resolver_, "127.0.0.1", port.number(), In(Seconds(5))), TcpAnswer::kRefused);
  // Which may be ::1 as well, on a machine that does not have it.
  EXPECT_NE(*AskTcp(resolver_, "localhost", port.number(), In(Seconds(5))), TcpAnswer::kAccepted);
  port.Listen();
  for (const std::string host : {"127.0.0.1", "localhost"}) {
    EXPECT_EQ(*AskTcp(resolver_, host, port.number(), In(Seconds(5))), TcpAnswer::kAccepted)
        << host;
  }
}

// On loopback, the answer is there when connect() returns.
TEST_F(TcpProbe, TakesAnAnswerThatIsThereAtTheDeadline) {
  const Port port;
  port.Listen();
  EXPECT_TRUE(testing::PassesOnce([&] {
    return *AskTcp(resolver_, "127.0.0.1", port.number(), In(Seconds(0))) == TcpAnswer::kAccepted;
  }));
}

// Nobody but the machine itself says that nobody listens.
TEST_F(TcpProbe, IsSilenceWhereTheMachineIsNotReached) {
  const Port full;
  full.Listen(0);
  // What does not fit into the queue of a listener is not answered at all, as with a machine that
  // is off.
  std::vector<std::unique_ptr<Port>> waiting;
  for (int i = 0; i < 4; ++i) {
    waiting.push_back(std::make_unique<Port>());
    waiting.back()->ConnectTo(full);
  }
  EXPECT_EQ(*AskTcp(resolver_, "127.0.0.1", full.number(), In(Milliseconds(300))),
            TcpAnswer::kSilent);
  // Refused by the system at once, for reasons that say nothing about who listens there.
  for (const std::string unreachable : {"255.255.255.255", "ff02::1"}) {
    EXPECT_EQ(*AskTcp(resolver_, unreachable, 2380, In(Seconds(5))), TcpAnswer::kSilent)
        << unreachable;
  }
}

// Addresses as they are told, in that order.
class ToldResolver final : public Resolver {
 public:
  explicit ToldResolver(std::vector<std::string> addresses) : addresses_(std::move(addresses)) {}
  Result<std::vector<IpAddress>> Resolve(const std::string& /*host*/, SteadyTime /*at*/) override {
    std::vector<IpAddress> parsed;
    for (const std::string& address : addresses_) parsed.push_back(*ParseIpAddress(address));
    return parsed;
  }

 private:
  const std::vector<std::string> addresses_;
};

TEST_F(TcpProbe, OneAddressOfANameThatListensIsEnoughAndOneThatIsSilentLeavesItOpen) {
  const Port listens;
  listens.Listen();
  const Port refuses;
  struct Case {
    std::vector<std::string> addresses;
    std::uint16_t port;
    TcpAnswer together;
  };
  const Case cases[] = {
      {{"127.0.0.1", "127.0.0.2"}, refuses.number(), TcpAnswer::kRefused},
      {{"127.0.0.2", "127.0.0.1"}, listens.number(), TcpAnswer::kAccepted},
      {{"255.255.255.255", "127.0.0.1"}, listens.number(), TcpAnswer::kAccepted},
      {{"255.255.255.255", "127.0.0.1"}, refuses.number(), TcpAnswer::kSilent},
      {{"127.0.0.1", "255.255.255.255"}, refuses.number(), TcpAnswer::kSilent},
  };
  for (const Case& each : cases) {
    ToldResolver resolver(each.addresses);
    EXPECT_EQ(*AskTcp(resolver, "name", each.port, In(Seconds(5))), each.together)
        << each.addresses.front();
  }
}

TEST_F(TcpProbe, SaysThatANameHasNoAddress) {
  EXPECT_FALSE(AskTcp(resolver_, "no-such-host.invalid", 2380, In(Seconds(5))).ok());
}

TEST_F(TcpProbe, EndsAtAStop) {
  std::stop_source stop;
  stop.request_stop();
  const auto answer = AskTcp(resolver_, "127.0.0.1", 2380, In(Seconds(60), stop.get_token()));
  EXPECT_EQ(answer.status().code(), Code::kCancelled);
}

}  // namespace
}  // namespace warden
