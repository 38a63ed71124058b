// The static-pod procedure on a node in memory: what the kubelet sees of it, in which order, and
// what it waits for.
#include "exporter/restore/local_run.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "tests/unit/restore/kubeadm/fixture.h"
#include "tests/unit/support/golden_text.h"
#include "tests/unit/support/has_parts.h"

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
  const RunNotes notes = Notes();
  Events steps;
  for (const RunNotes::Step& made : notes.steps) steps.push_back(made.step);
  EXPECT_EQ(steps, (Events{"stopped", "peers down", "swapped", "etcd started", "etcd healthy",
                           "control plane started"}));
  EXPECT_EQ(notes.seen_down.size(), 3U);
}

TEST_F(Kubeadm, EndsAfterTheStepThatWasAskedForAndGoesOnWithTheNextCall) {
  node.events.clear();
  const std::pair<Stage, std::size_t> steps[] = {
      {Stage::kStopping, 4}, {Stage::kSwapping, 4}, {Stage::kStarting, 5}};
  for (const auto& [until, events] : steps) {
    for (int repeated = 0; repeated < 2; ++repeated) {
      options.until = until;
      EXPECT_TRUE(Run().ok());
      EXPECT_TRUE(Said({fmt::format("\"{}\"", UntilName(until)), "--stop-after"})) << events;
      EXPECT_EQ(node.events, Events(kForward.begin(), kForward.begin() + events));
      EXPECT_EQ(node.Read(kDatabase), until == Stage::kStopping ? "old" : "new");
    }
  }
  options.until.reset();
  EXPECT_TRUE(Run().ok());
  EXPECT_EQ(node.events, kForward);
  ExpectAllRunOn("new");
  EXPECT_EQ(ParseUntil("done"), std::nullopt);
  EXPECT_EQ(ParseUntil("etcd"), Stage::kStarting);
}

TEST_F(Kubeadm, SaysHowFarItIsWhereItIsAskedToEndBefore) {
  std::string messages;
  const std::pair<Stage, Stage> cases[] = {{Stage::kSwapping, Stage::kStopping},
                                           {Stage::kStarting, Stage::kStopping},
                                           {Stage::kStarting, Stage::kSwapping}};
  for (const auto& [first, then] : cases) {
    options.until = first;
    ASSERT_TRUE(Run().ok());
    node.Sync();
    node.events.clear();
    options.until = then;
    EXPECT_TRUE(Run().ok());
    ASSERT_EQ(said.size(), 1U);
    messages += said.front() + "\n";
    EXPECT_EQ(node.events, Events{});
    ASSERT_TRUE(UndoNewest().ok());
    ExpectAllRunOn("old");
  }
  testing::ExpectGoldenText("restore/past-until", messages);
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

TEST_F(Kubeadm, TheReceiptKeepsTheFieldsOfItsProcedure) {
  ASSERT_TRUE(Run().ok());
  const Json procedure = NewestJournal().procedure;
  for (const char* key : {"kind", "manifests", "holding", "pods", "client_url", "peer_url"}) {
    Json broken = procedure;
    EXPECT_EQ(broken.erase(key), 1U) << key;
    EXPECT_FALSE(machine::ParseControlPlane(broken).ok()) << key;
  }
  for (const char* key : {"seen_down", "peers_stopped", "steps"}) {
    EXPECT_TRUE(procedure.contains(key)) << key;
  }
  EXPECT_FALSE(machine::ParseControlPlane(Json()).ok());
  EXPECT_FALSE(machine::ParseControlPlane(Json::array()).ok());
}

TEST_F(Kubeadm, NeedsAMemberOfThePlan) {
  plan.places.clear();
  const Status refused = Run();
  EXPECT_EQ(refused.code(), Code::kInvalidArgument);
  EXPECT_TRUE(testing::HasParts(refused.message(), {"cp-1"}));
}

}  // namespace
}  // namespace warden::restore
