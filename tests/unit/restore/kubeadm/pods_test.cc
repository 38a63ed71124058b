// When a pod counts as stopped or as started, and when the data may be renamed.
#include "exporter/machine/pods.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "exporter/base/environment.h"
#include "exporter/restore/run/moves.h"
#include "tests/unit/restore/kubeadm/fixture.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::restore {
namespace {

class KubeadmPodsStop : public KubeadmNodeTest {
 protected:
  // A run that was killed in its swap, just before it would have given that name to something.
  void KillBefore(const std::function<bool(const std::string& name)>& is_name) {
    bool is_dead = false;
    files.FailWhere([=](testing::FileOperation operation, const Files::Path& to) mutable {
      is_dead = is_dead || (operation == testing::FileOperation::kRename && is_name(to.string()));
      return is_dead;
    });
    EXPECT_FALSE(Run().ok());
    files.FailNever();
    EXPECT_EQ(NewestJournal().state, RunState::kSwapping);
  }
  // Nothing is to be renamed while somebody holds one of these.
  void WatchLocks(const std::vector<Files::Path>& databases) {
    swap = [this, databases](Journal& journal, const Plan& of, const Env& env) {
      for (const Files::Path& database : databases) {
        const Result<bool> locked = disk.IsLocked(database);
        EXPECT_FALSE(locked.ok() && *locked) << database;
      }
      ++swaps;
      return Swap(journal, of, env);
    };
  }
  int swaps = 0;
};

TEST_F(KubeadmPodsStop, AContainerThatStaysKeepsItFromGoingOn) {
  node.has_crictl = true;
  node.lingering = "etcd";
  const Status status = Run();
  EXPECT_EQ(status.code(), Code::kDeadlineExceeded);
  EXPECT_TRUE(testing::HasParts(status.message(), {"10m", "c0ffee", "etcd"}));
  ExpectAllRunOn("old");
  node.lingering.clear();
  EXPECT_TRUE(Run().ok());
}

TEST_F(KubeadmPodsStop, DataStaysInPlaceWhileTheKubeletCanRestartEtcd) {
  node.sandbox_until = clock.Steady() + Seconds(20);
  swap = [this](Journal& journal, const Plan& of, const Env& env) {
    EXPECT_GE(clock.Steady(), node.sandbox_until);
    return Swap(journal, of, env);
  };
  EXPECT_TRUE(Run().ok());
  ExpectAllRunOn("new");
}

TEST_F(KubeadmPodsStop, WithoutCrictlDataStaysInPlaceWhileTheKubeletKeepsThePodsDirectory) {
  const Files::Path pod = "/var/lib/kubelet/pods/1234";
  for (const int failures : {0, 1'000'000}) {
    node.crictl_failures = failures;
    node.Write(pod / "containers/etcd/termination-log", "");
    int waits_left = 100;
    node.on_wait = [&] {
      if (node.running().contains("etcd") || --waits_left != 0) return;
      EXPECT_TRUE(disk.RemoveTree(pod).ok());
    };
    swap = [&](Journal& journal, const Plan& of, const Env& env) {
      EXPECT_LE(waits_left, 0) << failures;
      return Swap(journal, of, env);
    };
    EXPECT_TRUE(Run().ok());
    EXPECT_FALSE(Said({"etcd pod", "continuing"}));
    ExpectAllRunOn("new");
    EXPECT_TRUE(UndoNewest().ok());
  }
}

TEST_F(KubeadmPodsStop, ThePodsDirectoryIsFoundBelowACustomRootDirectory) {
  node.Write("/etc/systemd/system/kubelet.service",
             "[Service]\nExecStart=/usr/bin/kubelet --root-dir=/data/kubelet\n");
  node.Write("/data/kubelet/pods/1234/containers/etcd/termination-log", "");
  node.has_crictl = false;
  EXPECT_TRUE(Run().ok());
  EXPECT_TRUE(Said({"etcd pod", "continuing"})) << "it has waited for the kubelet";
}

TEST_F(KubeadmPodsStop, ALeftoverPodDirectoryOnlyDelaysARestoreWithoutCrictl) {
  node.Write("/var/lib/kubelet/pods/1234/containers/etcd/termination-log", "");
  for (const bool has_crictl : {false, true}) {
    node.has_crictl = has_crictl;
    EXPECT_TRUE(Run().ok());
    EXPECT_EQ(Said({"etcd pod", "continuing"}), !has_crictl);
    ExpectAllRunOn("new");
    EXPECT_TRUE(UndoNewest().ok());
  }
}

TEST_F(KubeadmPodsStop, AnAbandonedContainerIsStoppedOnceCrictlIsInstalled) {
  const testing::TempDir bin;
  const std::string path = GetVariable("PATH");
  setenv("PATH", (bin / "").c_str(), 1);
  node.has_crictl = true;
  node.lingering = "etcd";
  node.peers_up.insert("127.0.0.1:10250");  // the kubelet's health port is closed
  node.on_wait = [&] {
    if (std::filesystem::exists(bin / "crictl.stop")) node.lingering.clear();
    if (!Said({"etcd", "crictl is not in PATH"}) || std::filesystem::exists(bin / "crictl")) return;
    std::ofstream(bin / "crictl") << "#!/bin/sh\n: >\"$0.$1\"\necho c0ffee\n";
    std::filesystem::permissions(bin / "crictl", std::filesystem::perms::owner_all);
  };
  const Status status = Run();
  setenv("PATH", path.c_str(), 1);
  EXPECT_TRUE(status.ok()) << status.message();
  ExpectAllRunOn("new");
}

TEST_F(KubeadmPodsStop, AnAbandonedSandboxDoesNotBlockTheRestore) {
  node.sandbox_until = SteadyTime::max();
  EXPECT_TRUE(Run().ok());
  EXPECT_TRUE(Said({"kubelet", "etcd pod", "continuing"}));
  ExpectAllRunOn("new");
}

TEST_F(KubeadmPodsStop, WithoutAWorkingCrictlPortsAndTheLockDo) {
  node.crictl_failures = 1'000'000;
  const SteadyTime begun = clock.Steady();
  EXPECT_TRUE(Run().ok());
  // It is waited for once, and asked for each pod.
  EXPECT_GE(clock.Steady() - begun, machine::StaticPods::kCrictlPatience);
  EXPECT_LT(clock.Steady() - begun, 2 * machine::StaticPods::kCrictlPatience);
  EXPECT_TRUE(Said({"  crictl", "kube-scheduler (crictl exited with 1)"}));
  EXPECT_TRUE(testing::HasParts(
      said.back(),
      {"note:", "etcd (crictl exited with 1)", "kube-apiserver (crictl exited with 1)",
       "kube-controller-manager (crictl exited with 1)", "kube-scheduler (crictl exited with 1)"}));
}

TEST_F(KubeadmPodsStop, ACrictlThatFailsForAWhileIsAskedAgain) {
  node.has_crictl = true;
  node.lingering = "etcd";
  // For a moment only, or until one pod has gone without.
  for (const int failures : {3, 1'000'000}) {
    node.crictl_failures = failures;
    node.on_wait = [&] {
      if (Said({"  crictl", "(crictl exited with 1)"})) node.crictl_failures = 0;
    };
    const Status status = Run();
    EXPECT_EQ(status.code(), Code::kDeadlineExceeded);
    EXPECT_TRUE(testing::HasParts(status.message(), {"10m", "c0ffee", "etcd"}));
    ExpectAllRunOn("old");
  }
  node.lingering.clear();
  for (const int failures : {3, 1'000'000}) {
    node.crictl_failures = failures;
    EXPECT_TRUE(Run().ok());
    // Before the swap, all of them were looked at.
    EXPECT_FALSE(Said({"note:", "crictl exited with 1"}));
    EXPECT_TRUE(UndoNewest().ok());
  }
}

TEST_F(KubeadmPodsStop, ANameThatCannotBeResolvedForAWhileIsWaitedFor) {
  const std::string api_server = "127.0.0.1:6443";
  const Status lookup(Code::kUnavailable, "look up node: nobody answers");
  node.failures[api_server] = lookup;
  EXPECT_TRUE(testing::HasParts(Run().message(),
                                {"10m", "127.0.0.1:6443", "look up node: nobody answers"}));
  EXPECT_EQ(NewestJournal().state, RunState::kUndone);
  ExpectAllRunOn("old");
  int waits = 0;
  node.on_wait = [&] {
    if (++waits == 30) node.failures.clear();
  };
  on_ask = [&] {
    if (!asked.back().starts_with("start kube-apiserver")) return;
    waits = 0;
    node.failures[api_server] = lookup;
  };
  const Status status = Run();
  EXPECT_TRUE(status.ok()) << status.message();
  EXPECT_GT(waits, 30);
  ExpectAllRunOn("new");
}

TEST_F(KubeadmPodsStop, AnAddressThatCannotBeAskedAtAllIsNotWaitedFor) {
  node.failures["127.0.0.1:6443"] = Status(Code::kUnimplemented, "a socket");
  int waits = 0;
  node.on_wait = [&] { ++waits; };
  EXPECT_TRUE(testing::HasParts(Run().message(), {"kube-apiserver: a socket"}));
  EXPECT_EQ(NewestJournal().state, RunState::kUndone);
  EXPECT_EQ(waits, 0);
}

TEST_F(KubeadmPodsStop, ASwapThatWasBegunDoesNotGoOnWhileAnEtcdHoldsTheOldData) {
  KillBefore(
      [](const std::string& name) { return name.starts_with("/var/lib/etcd.pre-restore-"); });
  ASSERT_EQ(node.Read(kDatabase), "old");
  // Somebody starts an etcd by hand, after the pods were seen to be stopped.
  std::unique_ptr<FileLock> lock;
  node.peers_up = {"https://127.0.0.1:2"};
  int waits = 0;
  node.on_wait = [&] {
    ++waits;
    if (waits == 20) {
      lock = *disk.Lock(kDatabase);
      node.peers_up.clear();
    }
    if (waits == 100) lock.reset();
  };
  WatchLocks({kDatabase});
  const Status status = Run();
  EXPECT_TRUE(status.ok()) << status.message();
  EXPECT_GT(waits, 100);
  EXPECT_EQ(swaps, 1);
  ExpectAllRunOn("new");
}

TEST_F(KubeadmPodsStop, ASwapThatWasBegunDoesNotGoOnWhileAnEtcdHoldsWhatWasMovedAside) {
  KillBefore([](const std::string& name) { return name == "/var/lib/etcd"; });
  const Files::Path aside = NewestJournal().moves.front().to / "member/snap/db";
  ASSERT_EQ(node.Read(aside), "old");
  std::unique_ptr<FileLock> lock = *disk.Lock(aside);
  int waits = 0;
  node.on_wait = [&] {
    if (++waits == 50) lock.reset();
  };
  WatchLocks({kDatabase, aside});
  const Status status = Run();
  EXPECT_TRUE(status.ok()) << status.message();
  EXPECT_TRUE(Said({aside.string()}));
  EXPECT_EQ(swaps, 1);
  ExpectAllRunOn("new");
}

TEST(KubeadmDatabases, AreTheOneInPlaceAndTheOneThatWasMovedAside) {
  const std::vector<std::vector<Move>> moves = {
      {},
      {{.from = "/d", .to = "/d.old"}, {.from = "/d.new", .to = "/d"}},
      // A mount point, with a log apart on another one.
      {{.from = "/d/member", .to = "/d/member.old"},
       {.from = "/wal/1.wal", .to = "/wal/old/1.wal"},
       {.from = "/d/new/member", .to = "/d/member"},
       {.from = "/wal/new/1.wal", .to = "/wal/1.wal"}}};
  const std::vector<std::string> aside = {"", "/d.old/member/snap/db", "/d/member.old/snap/db"};
  for (std::size_t i = 0; i < moves.size(); ++i) {
    Journal journal;
    journal.data_dir = "/d";
    journal.moves = moves[i];
    std::vector<Files::Path> expected = {"/d/member/snap/db"};
    if (!aside[i].empty()) expected.emplace_back(aside[i]);
    EXPECT_EQ(DatabasesOf(journal), expected) << i;
  }
}

TEST_F(KubeadmPodsStop, AManifestThatSomebodyPutsBackMeanwhileEndsTheRunBeforeTheSwap) {
  on_ask = [&] {
    if (!asked.back().starts_with("swap")) return;
    const auto holding = Holding();
    ASSERT_TRUE(disk.Rename(holding / "etcd.yaml", kManifests / "etcd.yaml").ok());
  };
  WatchLocks({});
  EXPECT_TRUE(testing::HasParts(Run().message(), {"etcd.yaml", "/etc/kubernetes/manifests"}));
  EXPECT_EQ(NewestJournal().state, RunState::kUndone);
  EXPECT_EQ(swaps, 0);
  ExpectAllRunOn("old");
}

}  // namespace
}  // namespace warden::restore
