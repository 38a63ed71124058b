#include "exporter/config/endpoint.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/transcript.h"

namespace warden::config {
namespace {

TEST(Endpoint, ReadsWhatAnOperatorWrites) {
  struct Case {
    std::string url;
    std::string target;
    bool tls;
  };
  const std::vector<Case> cases = {
      {"https://etcd-0.etcd.svc:2379", "dns:///etcd-0.etcd.svc:2379", true},
      {"http://localhost:2379", "dns:///localhost:2379", false},
      {"localhost:2379", "dns:///localhost:2379", false},
      {"https://ETCD.Example.com.:2379", "dns:///etcd.example.com.:2379", true},
      {"https://my_host:1", "dns:///my_host:1", true},
      {"https://10.0.0.1:2379", "ipv4:10.0.0.1:2379", true},
      {"10.0.0.1:65535", "ipv4:10.0.0.1:65535", false},
      {"10.0.0.1:02379", "ipv4:10.0.0.1:2379", false},
      {"https://[::1]:2379", "ipv6:[::1]:2379", true},
      {"[2001:DB8:0:0::1]:2379", "ipv6:[2001:db8::1]:2379", false},
      {"http://[::ffff:10.0.0.1]:2379", "ipv6:[::ffff:10.0.0.1]:2379", false},
      {"unix:///run/etcd/etcd.sock", "unix:/run/etcd/etcd.sock", false},
      {"unixs:///run/etcd@0.sock", "unix:/run/etcd@0.sock", true},
  };
  for (const Case& each : cases) {
    const Result<Endpoint> endpoint = ParseEndpoint(each.url);
    ASSERT_TRUE(endpoint.ok()) << each.url << ": " << endpoint.status().message();
    EXPECT_EQ(endpoint->url, each.url);
    EXPECT_EQ(endpoint->target, each.target);
    EXPECT_EQ(endpoint->tls, each.tls) << each.url;
  }
}

TEST(Endpoint, AcceptsAnIpv4AddressInBracketsAsEtcdctlDoes) {
  for (const std::string scheme : {"", "https://"}) {
    const Result<Endpoint> endpoint = ParseEndpoint(scheme + "[10.0.0.1]:2379");
    ASSERT_TRUE(endpoint.ok()) << endpoint.status().message();
    EXPECT_EQ(*endpoint, *ParseEndpoint(scheme + "10.0.0.1:2379"));
  }
  for (const char* url : {"[10.0.1]:2379", "[etcd]:2379", "[]:2379", "]:2379"})
    EXPECT_FALSE(ParseEndpoint(url).ok()) << url;
}

TEST(Endpoint, PassesOverASlashAtTheEndAndBlanksAround) {
  for (const char* url : {"https://a:2379/", " https://a:2379", "https://a:2379/ "}) {
    const Result<Endpoint> endpoint = ParseEndpoint(url);
    ASSERT_TRUE(endpoint.ok()) << endpoint.status().message();
    EXPECT_EQ(endpoint->url, "https://a:2379") << url;
  }
  EXPECT_EQ(ParseEndpoint("a:2379/")->url, "a:2379");
}

TEST(Endpoint, SaysWhatIsWrong) {
  const std::string cases[] = {
      "",
      "10.0.0.1",
      "http://etcd",
      "https://etcd:",
      "https://[::1]",
      "https://::1:2379",
      "::1",
      "https://:2379",
      "https://",
      "https://[::1:2379",
      "https://[::1]2379",
      "https://[::g]:1",
      "https://[fe80::1%eth0]:1",
      "https://10.0.0.256:1",
      "https://10.0.1:1",
      "https://-a:1",
      "https://a..b:1",
      "https://a b:1",
      "https://b\xc3\xbcro:1",
      "https://a:0",
      "https://a:65536",
      "https://a:+1",
      "https://a:99999999999999999999",
      "https://a:2379//",
      "https://a:2379/v3",
      "https://a:2379?x=1",
      "a:1,b:1",
      "ftp://a:1",
      "HTTPS://a:1",
      "unix://run/x",
      "unix:///",
      "unix:///run/%41",
      "unix:///" + std::string(107, 'x'),
  };
  for (const std::string& url : cases) testing::TranscribeInvalid(url, ParseEndpoint(url).status());
}

TEST(Endpoint, NeverRepeatsAPasswordInAUrl) {
  for (const char* url : {"https://root:hunter2@etcd:2379", "root:hunter2@etcd:2379",
                          "https://root:hunter2@etcd", "ftp://root:hunter2@etcd:2379"}) {
    const Result<Endpoint> endpoint = ParseEndpoint(url);
    ASSERT_FALSE(endpoint.ok());
    EXPECT_EQ(endpoint.error().message().find("hunter2"), std::string::npos);
  }
  EXPECT_TRUE(testing::HasParts(ParseEndpoint("https://root:hunter2@etcd:2379").error().message(),
                                {"***@etcd:2379", "--user"}));
}

}  // namespace
}  // namespace warden::config
