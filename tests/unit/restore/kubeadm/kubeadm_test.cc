// The static-pod procedure on a node in memory: what the kubelet sees of it, in which order, and
// what it waits for.
#include "exporter/restore/kubeadm/kubeadm.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "exporter/restore/kubeadm/procedure.h"
#include "tests/unit/restore/kubeadm/fixture.h"

namespace warden::restore {
namespace {

using Kubeadm = KubeadmNodeTest;
using Events = std::vector<std::string>;

TEST_F(Kubeadm, StopsEverythingThatWritesFirstAndStartsItLast) {
  node.events.clear();
  const Status done = Run();
  ASSERT_TRUE(done.ok()) << done.message();
  EXPECT_EQ(node.events, kForward);
  ExpectAllRunOn("new");
  EXPECT_EQ(NewestJournal().state, RunState::kDone);
  EXPECT_EQ(asked.size(), 5U);
  // All of the ports of all pods, and all peers that ever were.
  for (const char* address :
       {"https://127.0.0.1:2379", "https://127.0.0.1:4001", "http://127.0.0.1:2381",
        "https://127.0.0.1:1", "https://127.0.0.1:2", "https://127.0.0.1:3", "https://127.0.0.1:4",
        "127.0.0.1:6443", "127.0.0.1:10257", "127.0.0.1:1234"}) {
    EXPECT_GT(std::ranges::count(node.asked, address), 0) << address;
  }
}

TEST_F(Kubeadm, TheJournalTellsTheStepsThatWereMade) {
  ASSERT_TRUE(Run().ok());
  const auto procedure = ParseProcedure(NewestJournal().procedure);
  ASSERT_TRUE(procedure.ok());
  Events steps;
  for (const KubeadmProcedure::Made& made : procedure->steps) steps.push_back(made.step);
  EXPECT_EQ(steps, (Events{"stopped", "peers down", "swapped", "etcd started", "etcd healthy",
                           "control plane started"}));
  EXPECT_EQ(procedure->seen_down.size(), 3U);
}

TEST_F(Kubeadm, EndsAfterTheStepThatWasAskedForAndGoesOnWithTheNextCall) {
  node.events.clear();
  const std::pair<KubeadmStep, std::size_t> steps[] = {
      {KubeadmStep::kStopped, 4}, {KubeadmStep::kSwapped, 4}, {KubeadmStep::kEtcd, 5}};
  for (const auto& [until, events] : steps) {
    for (int repeated = 0; repeated < 2; ++repeated) {
      options.until = until;
      EXPECT_TRUE(Run().ok());
      EXPECT_TRUE(Said("stops here, after step \"" + std::string(KubeadmStepName(until)) + "\""))
          << events;
      EXPECT_EQ(node.events, Events(kForward.begin(), kForward.begin() + events));
      EXPECT_EQ(node.Read(kDatabase), until == KubeadmStep::kStopped ? "old" : "new");
    }
  }
  options.until.reset();
  EXPECT_TRUE(Run().ok());
  EXPECT_EQ(node.events, kForward);
  ExpectAllRunOn("new");
  EXPECT_EQ(ParseKubeadmStep("done"), std::nullopt);
  EXPECT_EQ(ParseKubeadmStep("etcd"), KubeadmStep::kEtcd);
}

TEST_F(Kubeadm, SaysHowFarItIsWhereItIsAskedToEndBefore) {
  const std::string goes_back = "; `restore undo` undoes the restore";
  const std::string swapped =
      ", and its last step was \"swapped\": the new data is in /var/lib/etcd, and etcd is not "
      "started on it; to continue, run the same command without --until, or with --until etcd: it "
      "starts etcd on the new data" +
      goes_back;
  const std::string started =
      ", and its last step was \"etcd\": the new data is in /var/lib/etcd, and etcd was started on "
      "it; to continue, run the same command without --until: it waits until etcd is healthy, "
      "which "
      "needs a quorum of started members, and then starts the control plane" +
      goes_back;
  const struct {
    KubeadmStep first, then;
    std::string where;
  } cases[] = {{KubeadmStep::kSwapped, KubeadmStep::kStopped, swapped},
               {KubeadmStep::kEtcd, KubeadmStep::kStopped, started},
               {KubeadmStep::kEtcd, KubeadmStep::kSwapped, started}};
  for (const auto& [first, then, where] : cases) {
    options.until = first;
    ASSERT_TRUE(Run().ok());
    node.Sync();
    node.events.clear();
    options.until = then;
    EXPECT_TRUE(Run().ok());
    EXPECT_EQ(said, Events{"nothing was changed: restore " + NewestJournal().id +
                           " is already past step \"" + std::string(KubeadmStepName(then)) + "\"" +
                           where});
    EXPECT_EQ(node.events, Events{});
    ASSERT_TRUE(UndoNewest().ok());
    ExpectAllRunOn("old");
  }
}

TEST_F(Kubeadm, WhatTheHealthCheckLacksIsSaidBeforeAnythingMoves) {
  node.can_check = Status(Code::kInvalidArgument, "no certificate");
  EXPECT_EQ(Run().message(), "no certificate");
  EXPECT_EQ(asked.size(), 0U);
  ExpectAllRunOn("old");
}

TEST_F(Kubeadm, ANodeWithoutAControlPlaneHasOnlyItsEtcd) {
  for (const char* name : {"kube-apiserver", "kube-controller-manager", "kube-scheduler"}) {
    ASSERT_TRUE(disk.Remove(kManifests / (std::string(name) + ".yaml")).ok());
  }
  node.Sync();
  node.events.clear();
  EXPECT_TRUE(Run().ok());
  EXPECT_EQ(node.events, (Events{"stop etcd", "start etcd on new"}));
}

TEST(KubeadmDescription, NamesEveryNodeAndEveryStep) {
  const std::vector<std::string> lines = DescribeKubeadm(ThreeNodePlan(), {});
  EXPECT_EQ(lines.size(), 3U + 3 * 9);
  EXPECT_EQ(lines.at(4), "node of cp-1 (https://127.0.0.1:1):");
  EXPECT_EQ(lines.at(8), "  4. swap: rename the old data, and move the new data to /var/lib/etcd");
  EXPECT_NE(lines.at(7).find("cp-2, cp-3"), std::string::npos);
  EXPECT_NE(lines.at(9).find("2 of 3 members"), std::string::npos);
}

TEST(KubeadmProcedure, IsTheSameAfterTheJournal) {
  KubeadmProcedure procedure;
  procedure.manifests = "/m";
  procedure.holding = "/h";
  procedure.pods = {{.name = "etcd", .file = "etcd.yaml", .addresses = {"a:1"}},
                    {.name = "b", .file = "b.yaml", .addresses = {}}};
  procedure.client_url = "http://c:1";
  procedure.peer_url = "http://p:1";
  procedure.seen_down = {"http://x:1"};
  procedure.peers_stopped = true;
  procedure.steps = {{.step = "stopped", .at = WallTime(Seconds(1'795'428'900))}};
  const auto parsed = ParseProcedure(ToJson(procedure));
  ASSERT_TRUE(parsed.ok()) << parsed.status().message();
  EXPECT_EQ(*parsed, procedure);
  for (const char* key : {"kind", "manifests", "holding", "pods", "client_url", "steps"}) {
    Json broken = ToJson(procedure);
    broken.erase(key);
    EXPECT_FALSE(ParseProcedure(broken).ok()) << key;
  }
  EXPECT_FALSE(ParseProcedure(Json()).ok());
  EXPECT_FALSE(ParseProcedure(Json::array()).ok());
}

}  // namespace
}  // namespace warden::restore
