#include "exporter/etcd/survey.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>

#include "tests/unit/etcd/fixture.h"
#include "tests/unit/support/certificates.h"

namespace warden::etcd {
namespace {

using testing::Rpc;

// Member 1 leads, and only its endpoint is given.
class SurveyTest : public ::testing::Test {
 protected:
  SurveyTest() {
    auto list = testing::MakeMemberListResponse({1, 2});
    for (int i = 0; i < 2; ++i) {
      list.mutable_members(i)->clear_clienturls();
      list.mutable_members(i)->add_clienturls(servers_.at(i).endpoint().url);
    }
    for (int i = 0; i < 2; ++i) {
      servers_.at(i).SetStatus(testing::MakeStatusResponse(i + 1, 1, "3.6.4"));
      servers_.at(i).SetMembers(list);
    }
  }

  std::array<testing::FakeEtcd, 2> servers_;
  const ClusterOptions options_ = OptionsFor({servers_[0].endpoint()});
  const std::unique_ptr<Cluster> cluster_ = MakeCluster(options_, TestClock());
  const grpc::Status failure_{grpc::StatusCode::INTERNAL, "the disk is broken"};
};

TEST_F(SurveyTest, QueriesMembersDiscoveredFromTheMemberList) {
  std::vector<std::vector<config::Endpoint>> rounds;
  const auto survey = [&] {
    const ClusterView view = SurveyMembers(options_, TestClock(), Within(kPlenty),
                                           [&](const auto& round) { rounds.push_back(round); });
    return diagnosis::Diagnose({.view = view});
  };
  EXPECT_EQ(survey().voters_working, 2);
  EXPECT_EQ(rounds, (decltype(rounds){{servers_[0].endpoint()}, {servers_[1].endpoint()}}));
  EXPECT_EQ(servers_[0].Count(Rpc::kStatus), 1);
  EXPECT_EQ(servers_[1].Count(Rpc::kStatus), 1);
  servers_[1].Fail(Rpc::kStatus, failure_);
  EXPECT_EQ(survey().voters_working, 1);
}

TEST_F(SurveyTest, TriesThePeerHostOfAMemberThatAdvertisesAnUnspecifiedAddress) {
  const std::string url = servers_[1].endpoint().url;
  auto list = testing::MakeMemberListResponse({1, 2});
  list.mutable_members(1)->set_clienturls(0, "http://0.0.0.0" + url.substr(url.rfind(':')));
  list.mutable_members(1)->set_peerurls(0, "http://127.0.0.1:2380");
  for (testing::FakeEtcd& server : servers_) server.SetMembers(list);
  const auto is_tried = [&](const ClusterOptions& options) {
    const ClusterView view =
        SurveyMembers(options, TestClock(), Within(kPlenty), [](const auto&) {});
    return std::ranges::any_of(view.endpoints,
                               [&](const EndpointView& each) { return each.endpoint.url == url; });
  };
  EXPECT_TRUE(is_tried(options_));
  ClusterOptions with_password = options_;
  with_password.auth =
      config::AuthConfig{.username = "root", .password = Secret::Literal("secret")};
  EXPECT_TRUE(is_tried(with_password)) << "the given endpoint has no TLS either";
}

TEST_F(SurveyTest, SendsNoPasswordInPlaintextIfTheEndpointsUseTls) {
  const testing::TempDir directory;
  testing::CertificateAuthority authority(directory);
  const testing::CertificateFiles files = authority.Issue("server", {});
  testing::FakeEtcd secure(
      testing::FakeEtcdTls{.cert = files.cert, .key = files.key, .client_ca = {}});
  auto list = testing::MakeMemberListResponse({1, 2});
  list.mutable_members(1)->set_clienturls(0, servers_[1].endpoint().url);
  secure.SetStatus(testing::MakeStatusResponse(1, 1, "3.6.4"));
  secure.SetMembers(list);
  ClusterOptions options = OptionsFor({secure.endpoint()});
  options.tls.ca_file = authority.file();
  const auto count_queried = [&] {
    return SurveyMembers(options, TestClock(), Within(kPlenty), [](const auto&) {})
        .endpoints.size();
  };
  EXPECT_EQ(count_queried(), 2U);
  options.auth = config::AuthConfig{.username = "root", .password = Secret::Literal("secret")};
  EXPECT_EQ(count_queried(), 1U);
  EXPECT_EQ(servers_[1].Count(Rpc::kAuthenticate), 0);
}

TEST_F(SurveyTest, SaysWhyThereIsNoMemberList) {
  EXPECT_EQ(ListMembers(*cluster_, Within(kPlenty))->size(), 2U);
  servers_[0].Fail(Rpc::kMemberList, failure_);
  const Status failed = ListMembers(*cluster_, Within(kPlenty)).status();
  EXPECT_EQ(failed.code(), Code::kUnavailable);
  EXPECT_NE(failed.message().find("the disk is broken"), std::string::npos) << failed.message();
}

}  // namespace
}  // namespace warden::etcd
