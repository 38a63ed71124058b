// Tests the warnings about members while a cluster is well.
#include "exporter/doctor/members.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/support/view_builder.h"

namespace warden::doctor {
namespace {

// What kubeadm writes on its first node.
machine::InstalledEtcd KubeadmEtcd() {
  const std::string url = testing::MakeMember(1).peer_urls.front();
  return {.source = "/etc/kubernetes/manifests/etcd.yaml",
          .name = "m1",
          .peer_urls = {url},
          .initial_cluster = "m1=" + url};
}

TEST(CheckSettings, WarnsOnlyOfAnEtcdThatWouldFoundACluster) {
  const etcd::MemberList three = testing::MakeList(3);
  const Findings checks = CheckSettings(upkeep::FindLocalMembers(three, {KubeadmEtcd()}));
  ASSERT_EQ(checks.size(), 1U);
  EXPECT_EQ(checks[0].severity, Severity::kWarning);
  EXPECT_NE(checks[0].advice.Format().find("m3=https://10.0.0.13:2380"), std::string::npos)
      << checks[0].advice.Format();
  EXPECT_TRUE(upkeep::FindLocalMembers(testing::MakeList(1), {KubeadmEtcd()}).empty());
  machine::InstalledEtcd joins = KubeadmEtcd();
  joins.joins = true;
  machine::InstalledEtcd knows = KubeadmEtcd();
  knows.initial_cluster += ",m2=https://10.0.0.12:2380";
  machine::InstalledEtcd foreign = KubeadmEtcd();
  foreign.peer_urls = {"https://10.9.9.9:2380"};
  const Findings good = CheckSettings(upkeep::FindLocalMembers(three, {joins, knows, foreign}));
  ASSERT_EQ(good.size(), 2U) << "the foreign etcd is of another cluster";
  EXPECT_EQ(good[0].severity, Severity::kOk);
  EXPECT_EQ(good[1].severity, Severity::kNote);
}

}  // namespace
}  // namespace warden::doctor
