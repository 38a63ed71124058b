// What counts as a peer of the old cluster that is down, and what is waited for.
#include "exporter/restore/peers.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "tests/unit/restore/kubeadm/fixture.h"
#include "tests/unit/support/has_parts.h"

namespace warden::restore {
namespace {

constexpr const char* kSecond = "https://127.0.0.1:2";
constexpr const char* kThird = "https://127.0.0.1:3";
constexpr const char* kGone = "https://127.0.0.1:4";

class KubeadmPeersDown : public KubeadmNodeTest {
 protected:
  KubeadmPeersDown() {
    on_ask = [this] {
      if (asked.back().starts_with("swap")) swap_asked_ = clock.Steady();
    };
  }
  // How long it took until all peers were down.
  Nanoseconds RunUpToTheSwap() {
    const SteadyTime begun = clock.Steady();
    const Status status = Run();
    EXPECT_TRUE(status.ok()) << status.message();
    return swap_asked_ - begun;
  }
  // As if the machines had been switched on again, or the old cluster started.
  void LetThemComeUp() { node.peers_up = {kSecond, kThird, kGone}; }

 private:
  SteadyTime swap_asked_{};
};

TEST_F(KubeadmPeersDown, APeerThatWasSeenDownOnceMayComeUpAgain) {
  node.peers_up = {"https://127.0.0.1:2", "https://127.0.0.1:3"};
  int waits = 0;
  node.on_wait = [&] {
    ++waits;
    if (waits == 20) node.peers_up = {"https://127.0.0.1:2"};
    if (waits == 30) node.peers_up = {"https://127.0.0.1:3"};  // each is up at some time
  };
  ASSERT_TRUE(Run().ok());
  EXPECT_GT(waits, 30);
  EXPECT_TRUE(Said({"cp-2", kSecond, "cp-3", kThird, "--peers-stopped"}));
  ExpectAllRunOn("new");
}

TEST_F(KubeadmPeersDown, APeerIsSeenDownWhileThisNodeStillStops) {
  node.peers_up = {"https://127.0.0.1:3"};
  node.on_wait = [&] {
    // cp-2 was down before, and starts its new member when this node is down.
    if (!node.running().contains("etcd")) node.peers_up = {"https://127.0.0.1:2"};
  };
  EXPECT_TRUE(Run().ok());
}

TEST_F(KubeadmPeersDown, APeerThatIsUpMayBeOfTheNewClusterAlready) {
  node.peers_up = {"https://127.0.0.1:2"};
  node.clusters["https://127.0.0.1:22"] = plan.cluster.id;
  EXPECT_TRUE(Run().ok());
  ExpectAllRunOn("new");
}

TEST_F(KubeadmPeersDown, APeerThatStaysUpEndsTheRunAndAllIsAsBefore) {
  node.peers_up = {"https://127.0.0.1:2"};
  node.clusters["https://127.0.0.1:22"] = plan.cluster.id + 1;
  const Status status = Run();
  EXPECT_EQ(status.code(), Code::kDeadlineExceeded);
  EXPECT_TRUE(testing::HasParts(status.message(),
                                {"10m", ": cp-2 (https://127.0.0.1:2);", "--peers-stopped"}));
  ExpectAllRunOn("old");
  EXPECT_EQ(NewestJournal().state, RunState::kUndone);
  options.peers_stopped = true;
  EXPECT_TRUE(Run().ok());
  ExpectAllRunOn("new");
}

TEST_F(KubeadmPeersDown, OneThatIsSilentCountsAsDownOnlyAfterAWhileAndIsToldAsThat) {
  EXPECT_LT(RunUpToTheSwap(), Peers::kSilence);
  EXPECT_TRUE(Said({"  cp-2", kSecond}));
  EXPECT_FALSE(Said({kSecond, "15s"}));
  ASSERT_TRUE(UndoNewest().ok());
  node.silent = {kSecond};
  EXPECT_GE(RunUpToTheSwap(), Peers::kSilence);
  EXPECT_TRUE(Said({"cp-2", kSecond, "--peers-stopped"}));
  EXPECT_TRUE(Said({"  cp-2", kSecond, "15s"}));
  const auto names_peer = [](const RunNotes::Step& each) {
    return static_cast<bool>(testing::HasParts(each.step, {"cp-2", kSecond}));
  };
  EXPECT_EQ(std::ranges::count_if(Notes().steps, names_peer), 1);
}

// A link that fails for a moment makes all peers silent, and says nothing of them.
TEST_F(KubeadmPeersDown, SilenceIsCountedAnewAfterAnythingElse) {
  const Status lookup(Code::kUnavailable, "look up cp-2: nobody answers");
  for (const bool answers : {true, false}) {
    node.failures.clear();
    node.silent = {kSecond};
    std::optional<SteadyTime> silent_again;
    const SteadyTime interrupted = clock.Steady() + Seconds(12);
    node.on_wait = [&] {
      if (silent_again || clock.Steady() < interrupted) return;
      if (node.silent.empty()) {
        silent_again = clock.Steady();
        node.failures.clear();
        node.peers_up.clear();
        node.silent = {kSecond};
        return;
      }
      node.silent.clear();
      if (answers) {
        node.peers_up = {kSecond};
      } else {
        node.failures[kSecond] = lookup;
      }
    };
    EXPECT_GE(RunUpToTheSwap(), Seconds(12) + Peers::kSilence) << answers;
    EXPECT_TRUE(silent_again);
    node.on_wait = nullptr;
    ASSERT_TRUE(UndoNewest().ok());
  }
}

TEST_F(KubeadmPeersDown, OfThoseThatAreSilentOneIsAskedInEachLook) {
  node.silent = {kSecond, kThird, kGone};
  std::vector<int> in_each_look;
  node.on_wait = [&] {
    in_each_look.push_back(static_cast<int>(std::ranges::count_if(
        node.asked, [&](const std::string& address) { return node.silent.contains(address); })));
    node.asked.clear();
  };
  options.until = Stage::kSwapping;
  RunUpToTheSwap();
  ASSERT_GT(in_each_look.size(), 60U);
  EXPECT_EQ(in_each_look.front(), 3);
  // While pods stop, there may be two looks without a pause.
  EXPECT_EQ(std::ranges::count(in_each_look.begin() + 1, in_each_look.begin() + 60, 3), 0);
  EXPECT_EQ(std::ranges::count(in_each_look.begin() + 10, in_each_look.begin() + 60, 1), 50);
}

TEST_F(KubeadmPeersDown, ANameThatCannotBeResolvedForAWhileIsWaitedFor) {
  node.failures = {{kSecond, Status(Code::kUnavailable, "look up cp-2: nobody answers")},
                   {kThird, Status(Code::kNotFound, "look up cp-3: no such name")}};
  const Status status = Run();
  EXPECT_TRUE(testing::HasParts(
      status.message(),
      {"10m", "look up cp-2: nobody answers", "look up cp-3: no such name", "--peers-stopped"}));
  EXPECT_EQ(NewestJournal().state, RunState::kUndone);
  ExpectAllRunOn("old");
  int waits = 0;
  node.on_wait = [&] {
    if (++waits == 50) node.failures.clear();
  };
  RunUpToTheSwap();
  EXPECT_GT(waits, 50);
  ExpectAllRunOn("new");
}

TEST_F(KubeadmPeersDown, OneThatCannotBeAskedAtAllIsNotWaitedFor) {
  node.failures[kSecond] = Status(Code::kUnimplemented, "a socket");
  int waits = 0;
  node.on_wait = [&] { ++waits; };
  EXPECT_TRUE(testing::HasParts(Run().message(), {"kube-apiserver", "cp-2: a socket"}));
  EXPECT_EQ(NewestJournal().state, RunState::kUndone);
  EXPECT_EQ(waits, 0);
  ExpectAllRunOn("old");
}

TEST_F(KubeadmPeersDown, WhatOneRunHasSeenIsNothingForTheNext) {
  options.until = Stage::kStopping;
  ASSERT_TRUE(Run().ok());
  ASSERT_EQ(Notes().seen_down.size(), 3U);
  LetThemComeUp();
  options.until.reset();
  EXPECT_EQ(Run().code(), Code::kDeadlineExceeded);
  ExpectAllRunOn("old");
}

TEST_F(KubeadmPeersDown, WhatSomebodyHasSaidForOneRunIsNothingForTheNext) {
  options.peers_stopped = true;
  answered = "swap";
  answer = OperatorAnswer::kLeave;
  ASSERT_EQ(Run().code(), Code::kAborted);
  ASSERT_TRUE(Notes().peers_stopped);
  LetThemComeUp();
  options.peers_stopped = false;
  answered = "(nothing)";
  EXPECT_EQ(Run().code(), Code::kDeadlineExceeded);
  ExpectAllRunOn("old");
}

// The new members that were started since then are up, and that is as it should be.
TEST_F(KubeadmPeersDown, BehindTheSwapNobodyLooksAgain) {
  options.until = Stage::kSwapping;
  ASSERT_TRUE(Run().ok());
  LetThemComeUp();
  options.until.reset();
  EXPECT_TRUE(Run().ok());
  EXPECT_EQ(Notes().seen_down.size(), 3U);
  ExpectAllRunOn("new");
}

}  // namespace
}  // namespace warden::restore
