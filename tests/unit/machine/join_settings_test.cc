// Tests that etcd is told to join a cluster in every form of its settings.
#include "exporter/machine/join_settings.h"

#include <gtest/gtest.h>

#include <string>

namespace warden::machine {
namespace {

constexpr const char* kTwoMembers = "a=http://a:2380,b=http://b:2380";

std::string Joined(const std::string& text) {
  return SetInitialCluster(text, kTwoMembers, kJoin).value_or("(none)");
}

TEST(SetInitialCluster, AddsTheStateInTheFormOfTheCluster) {
  const std::string cluster = kTwoMembers;
  // kubeadm's manifest
  EXPECT_EQ(Joined("    - --initial-advertise-peer-urls=http://a:2380\n"
                   "    - --initial-cluster=a=http://a:2380\n"
                   "    - --name=a\n"),
            "    - --initial-advertise-peer-urls=http://a:2380\n"
            "    - --initial-cluster=" +
                cluster +
                "\n"
                "    - --initial-cluster-state=existing\n"
                "    - --name=a\n");
  EXPECT_EQ(Joined("  - \"--initial-cluster=a=http://a:2380\""),
            "  - \"--initial-cluster=" + cluster + "\"\n  - \"--initial-cluster-state=existing\"");
  EXPECT_EQ(
      Joined(R"(["etcd", "--initial-cluster=a=http://a:2380"])"),
      "[\"etcd\", \"--initial-cluster=" + cluster + "\", \"--initial-cluster-state=existing\"]");
  // units
  EXPECT_EQ(Joined("ExecStart=/usr/bin/etcd --name a \\\n  --initial-cluster a=http://a:2380\n"),
            "ExecStart=/usr/bin/etcd --name a \\\n  --initial-cluster " + cluster +
                " --initial-cluster-state existing\n");
  EXPECT_EQ(Joined("Environment=\"ETCD_INITIAL_CLUSTER=a=http://a:2380\" X=y\n"),
            "Environment=\"ETCD_INITIAL_CLUSTER=" + cluster +
                "\" X=y\nEnvironment=ETCD_INITIAL_CLUSTER_STATE=existing\n");
  EXPECT_EQ(Joined("Environment=\"ETCD_OPTS=--name=a --initial-cluster=a=http://a:2380\"\n"),
            "Environment=\"ETCD_OPTS=--name=a --initial-cluster=" + cluster +
                " --initial-cluster-state=existing\"\n");
  // an environment file and an etcd.conf.yml
  EXPECT_EQ(Joined("ETCD_OPTS=\"--initial-cluster=a=http://a:2380 --name=a\"\n"),
            "ETCD_OPTS=\"--initial-cluster=" + cluster +
                " --initial-cluster-state=existing --name=a\"\n");
  EXPECT_EQ(Joined("ETCD_INITIAL_CLUSTER=\"a=http://a:2380\"\nETCD_NAME=a\n"),
            "ETCD_INITIAL_CLUSTER=\"" + cluster +
                "\"\nETCD_INITIAL_CLUSTER_STATE=existing\nETCD_NAME=a\n");
  EXPECT_EQ(Joined("name: a\ninitial-cluster: a=http://a:2380"),
            "name: a\ninitial-cluster: " + cluster + "\ninitial-cluster-state: existing");
}

TEST(SetInitialCluster, ReplacesTheStateOnEitherSide) {
  const std::string cluster = kTwoMembers;
  EXPECT_EQ(Joined("--initial-cluster-state=new --initial-cluster=x=http://x:1 --name=x"),
            "--initial-cluster-state=existing --initial-cluster=" + cluster + " --name=x");
  EXPECT_EQ(Joined("initial-cluster: 'x=http://x:1'\ninitial-cluster-state: 'new'\n"),
            "initial-cluster: '" + cluster + "'\ninitial-cluster-state: 'existing'\n");
}

TEST(SetInitialCluster, LeavesCommentsAndOtherSettingsAlone) {
  EXPECT_FALSE(SetInitialCluster("# --initial-cluster=a=http://a:2380\n", kTwoMembers, kJoin));
  EXPECT_FALSE(SetInitialCluster("ETCD_INITIAL_CLUSTER_TOKEN=a\n--initial-cluster-token=a\n",
                                 kTwoMembers, kJoin));
  EXPECT_FALSE(SetInitialCluster("", kTwoMembers, kJoin));
}

}  // namespace
}  // namespace warden::machine
