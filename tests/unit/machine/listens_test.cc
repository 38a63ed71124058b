#include "exporter/machine/listens.h"

#include <gtest/gtest.h>

#include <ostream>
#include <string>

#include "tests/unit/support/tcp_port.h"

namespace warden::machine {

void PrintTo(const HostAndPort& where, std::ostream* out) {
  *out << where.host << " port " << where.port;
}

namespace {

using testing::TcpPort;

TEST(HostAndPort, IsWhatStandsInAnAddress) {
  struct Case {
    std::string address;
    HostAndPort expected;
  };
  const Case cases[] = {
      {"https://10.0.0.1:2380", {"10.0.0.1", 2380}},
      {"http://Etcd-1.Example:1", {"etcd-1.example", 1}},
      {"http://[::1]:2380", {"::1", 2380}},
      {"https://[FD00::0A]:65535", {"fd00::a", 65535}},
      {"127.0.0.1:2379", {"127.0.0.1", 2379}},
      {"http://h:02380", {"h", 2380}},
  };
  for (const Case& each : cases) {
    const auto found = ParseHostAndPort(each.address);
    ASSERT_TRUE(found.ok()) << found.status().message();
    EXPECT_EQ(*found, each.expected) << each.address;
  }
}

TEST(HostAndPort, IsNotInEverything) {
  EXPECT_EQ(ParseHostAndPort("unix:///run/etcd.sock").status().code(), Code::kUnimplemented);
  for (const char* address : {"", "http://h", "http://h:", "http://h:0", "http://h:65536", "h:x",
                              "http://::1:2380", "ftp://h:1", "http://h:1/path"}) {
    EXPECT_EQ(ParseHostAndPort(address).status().code(), Code::kInvalidArgument) << address;
  }
}

TEST(Address, IsAskedWhoeverAnswers) {
  const SystemClock clock;
  SystemResolver resolver(clock);
  const auto ask = [&](const std::string& address) {
    return AskAddress(resolver, address, {.at = clock.Steady() + Seconds(5), .stop = {}});
  };
  const TcpPort listens(TcpPort::Kind::kHangs);
  const TcpPort refuses(TcpPort::Kind::kRefuses);
  EXPECT_EQ(*ask(listens.endpoint().url), TcpAnswer::kAccepted);
  EXPECT_EQ(*ask(refuses.endpoint().url), TcpAnswer::kRefused);
  EXPECT_EQ(ask("no address").status().code(), Code::kInvalidArgument);
}

}  // namespace
}  // namespace warden::machine
