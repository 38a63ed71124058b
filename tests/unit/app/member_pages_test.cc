// Tests the request checks of the metrics proxy. tests/long/incidents scrapes real members with it.
#include "exporter/app/member_pages.h"

#include <gtest/gtest.h>

#include "tests/unit/app/runtime_fixture.h"
#include "tests/unit/support/tcp_port.h"

namespace warden::app {
namespace {

class MemberPages : public RuntimeTest {
 protected:
  void StartWith(const std::string& section) {
    const std::string text = "clusters:\n  - name: prod\n    endpoints: [" + url_ +
                             "]\n    member_metrics: " + section + "\n";
    auto host = Host::Open(dir_.Write("warden.yaml", text), {files_, clock_, log_});
    ASSERT_TRUE(host.ok()) << host.error().message();
    host_ = *std::move(host);
    runtime_ = host_->runtime();
  }
  int CodeOf(const std::string& cluster, const std::string& endpoint) {
    http::Request request;
    request.query = {{"cluster", cluster}, {"endpoint", endpoint}};
    return PassMemberPage(*runtime_, request).code;
  }

  const testing::TcpPort member_{testing::TcpPort::Kind::kRefuses};
  const std::string url_ = member_.endpoint().url;
};

TEST_F(MemberPages, AreNotProxiedByDefault) {
  StartWith("{}");
  EXPECT_EQ(CodeOf("prod", url_), 403);
  EXPECT_EQ(Json::parse(DiscoverMemberPages(*runtime_, {.host = "warden:1"}, {}).body),
            Json::array());
}

TEST_F(MemberPages, ComeOnlyFromEndpointsOfTheCluster) {
  StartWith("{proxy: true}");
  const testing::TcpPort other(testing::TcpPort::Kind::kRefuses);
  EXPECT_EQ(CodeOf("prod", other.endpoint().url), 400);
  EXPECT_EQ(CodeOf("other", url_), 400);
  EXPECT_EQ(CodeOf("prod", url_), 502);
  EXPECT_EQ(DiscoverMemberPages(*runtime_, {.host = "warden:1"}, {}).code, 503);
}

}  // namespace
}  // namespace warden::app
