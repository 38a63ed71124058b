#include "exporter/base/socket.h"

#include <gtest/gtest.h>
#include <sched.h>

#include <fstream>
#include <thread>

#include "exporter/base/process.h"
#include "exporter/base/text.h"

namespace warden {
namespace {

void RunIp(const std::string& arguments) {
  Command command;
  command.argv = {"ip"};
  for (const std::string_view word : Split(arguments, ' ')) command.argv.emplace_back(word);
  const auto ended = RunProgram(command, {.at = SystemClock().Steady() + Seconds(60), .stop = {}});
  ASSERT_TRUE(ended.ok() && ended->succeeded()) << arguments;
}

void ExpectAddresses(const std::string& family, std::initializer_list<const char*> own,
                     std::initializer_list<const char*> foreign) {
  for (const int nonlocal_bind : {0, 1}) {
    SCOPED_TRACE(nonlocal_bind);
    std::ofstream setting("/proc/sys/net/" + family + "/ip_nonlocal_bind");
    ASSERT_TRUE(setting << nonlocal_bind << std::flush);
    for (const char* each : own) EXPECT_FALSE(IsForeignAddress(*ParseIpAddress(each))) << each;
    for (const char* each : foreign) EXPECT_TRUE(IsForeignAddress(*ParseIpAddress(each))) << each;
  }
}

TEST(IsForeignAddress, DoesNotDependOnNonlocalBind) {
  // Only this thread and its children enter the namespace.
  std::thread([] {
    if (unshare(CLONE_NEWNET) != 0 || access("/proc/sys/net/ipv4/ip_nonlocal_bind", W_OK) != 0)
      GTEST_SKIP() << "only root can make namespaces";
    RunIp("link set lo up");
    RunIp("link add near up type veth peer name far");
    RunIp("link set far up");
    RunIp("address add 192.0.2.1/24 dev near");
    RunIp("address add 192.0.2.100/24 dev near");  // a secondary address, as keepalived adds it
    ExpectAddresses("ipv4", {"192.0.2.1", "192.0.2.100", "127.0.0.1", "127.0.1.1", "0.0.0.0"},
                    {"192.0.2.2", "198.51.100.1"});
    int is_ipv6_disabled = 1;
    std::ifstream("/proc/sys/net/ipv6/conf/near/disable_ipv6") >> is_ipv6_disabled;
    if (is_ipv6_disabled != 0) return;
    RunIp("address add 2001:db8::1/64 dev near nodad");
    RunIp("address add 2001:db8::100/64 dev near nodad preferred_lft 0");
    ExpectAddresses("ipv6", {"2001:db8::1", "2001:db8::100", "::1", "::"},
                    {"2001:db8::2", "2001:db8:1::1"});
  }).join();
}

}  // namespace
}  // namespace warden
