// Tests the whole restore of a member and its undo, with real listeners as old members.
#include "exporter/restore/member_restore.h"

#include <gtest/gtest.h>

#include "exporter/restore/run/moves.h"
#include "exporter/restore/run/preflight.h"
#include "exporter/restore/undo.h"
#include "tests/unit/restore/kubeadm/fixture.h"
#include "tests/unit/restore/run/planned.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/recorded_progress.h"
#include "tests/unit/support/tcp_port.h"

namespace warden::restore {
namespace {

class MemberRestoreTest : public PlannedTest {
 protected:
  Result<Journal> Restore(const RunOptions& options) {
    WARDEN_ASSIGN_OR_RETURN(MemberRestore member, MemberRestore::Prepare(options, {}, env_));
    return member.Execute();
  }
  Result<Journal> UndoLast(const UndoOptions& options) {
    return UndoLastRestore(options, node_, env_);
  }

  SystemClock real_clock_;
  testing::RecordedProgress progress_;
  const Env env_{
      .files = disk_, .clock = real_clock_, .progress = progress_, .resolver = resolver_};
  testing::MemoryFiles other_disk_;
  FakeNode node_{other_disk_, clock_};
  const testing::TcpPort listener_{testing::TcpPort::Kind::kHangs};
};

TEST_F(MemberRestoreTest, NeedsAMemberUnlessThePlanHasOnlyOne) {
  EXPECT_EQ(*ChooseMember(plan_, "b"), "b");
  EXPECT_EQ(ChooseMember(plan_, "").status().code(), Code::kInvalidArgument);
  EXPECT_EQ(ChooseMember(plan_, "x").status().code(), Code::kInvalidArgument);
  EXPECT_EQ(*ChooseMember(*MakePlan(facts_, WishesFor("a=http://a:2380"), clock_.Now()), ""), "a");
}

TEST_F(MemberRestoreTest, UsesTheNamedDirectoryAndSavesThePlanNextToIt) {
  Put(disk_, "/other/etcd/member/snap/db", "old");
  RunOptions run{.plan = plan_, .member = "a"};
  const Status placed = PlaceMember(
      run, {.data_dirs = {.by_name = {{"a", "/other/etcd/"}}}, .saves_plan = true}, env_);
  ASSERT_TRUE(placed.ok()) << placed.message();
  EXPECT_EQ(run.snapshot, kSnapshotPath);
  const auto saved = LoadPlan(disk_, "/other/etcd.restore-plan-" + plan_.id + ".json");
  ASSERT_TRUE(saved.ok()) << saved.status().message();
  EXPECT_EQ(saved->PlaceOf("a")->data_dir, "/other/etcd");
  EXPECT_EQ(saved->PlaceOf("b")->data_dir, kDataDir);
}

TEST_F(MemberRestoreTest, RefusesWhileAnotherMemberListensUnlessThisIsIgnored) {
  plan_ = *MakePlan(facts_, WishesFor("a=" + listener_.endpoint().url + ",b=http://b:2380"),
                    clock_.Now());
  AddOldData();
  RunOptions options = Options();
  const Status refused = Restore(options).status();
  EXPECT_EQ(refused.code(), Code::kFailedPrecondition);
  EXPECT_TRUE(
      testing::HasParts(refused.message(), {listener_.endpoint().url, "--ignore peers-down"}));
  ExpectOldDataIsAt(kDataDir);
  options.ignored.emplace_back(kPeersDown);
  const auto journal = Restore(options);
  ASSERT_TRUE(journal.ok()) << journal.status().message();
  ExpectRestored(*journal);
}

TEST_F(MemberRestoreTest, KeepsTheDataOfARunningSourceCluster) {
  plan_ = *MakePlan(facts_, WishesFor("b=http://staging:2380"), clock_.Now());
  plan_.snapshot.members.front().peer_urls = {listener_.endpoint().url};
  Put(disk_, kDataDir / "member" / "snap" / "db", *disk_.ReadAll(kSnapshotPath, 1 << 20));
  const Status refused = Restore(Options()).status();
  EXPECT_EQ(refused.code(), Code::kFailedPrecondition);
  EXPECT_TRUE(testing::HasParts(refused.message(), {"--data-dir", "--ignore cluster"}));
}

TEST_F(MemberRestoreTest, HoldsTheLockFromThePreparationOn) {
  AddOldData();
  const auto first = MemberRestore::Prepare(Options(), {}, env_);
  ASSERT_TRUE(first.ok()) << first.status().message();
  EXPECT_EQ(Restore(Options()).status().code(), Code::kFailedPrecondition);
  EXPECT_EQ(UndoLast({.data_dir = kDataDir}).status().code(), Code::kFailedPrecondition);
}

TEST_F(MemberRestoreTest, UndoesOnlyTheLastRestore) {
  AddOldData();
  const auto journal = Restore(Options());
  ASSERT_TRUE(journal.ok()) << journal.status().message();
  EXPECT_EQ(UndoLast({.data_dir = kDataDir, .id = kId}).status().code(), Code::kFailedPrecondition);
  EXPECT_EQ(UndoLast({.data_dir = kDataDir, .id = journal->id})->state, RunState::kUndone);
  ExpectOldDataIsAt(kDataDir);
  EXPECT_EQ(UndoLast({.data_dir = kDataDir}).status().code(), Code::kNotFound);
}

TEST_F(MemberRestoreTest, ThePreviewOfAnUndoLooksForTheOldData) {
  AddOldData();
  const auto journal = Restore(Options());
  ASSERT_TRUE(journal.ok()) << journal.status().message();
  const UndoOptions preview{.data_dir = kDataDir, .is_preview = true};
  EXPECT_TRUE(UndoLast(preview).ok());
  for (const Files::Path& kept : KeptIn(*journal)) ASSERT_TRUE(disk_.RemoveTree(kept).ok());
  const Status refused = UndoLast(preview).status();
  EXPECT_EQ(refused.code(), Code::kFailedPrecondition);
  EXPECT_EQ(refused.message(), UndoLast({.data_dir = kDataDir}).status().message());
}

TEST_F(MemberRestoreTest, ThePreviewOfAnUndoTriesTheDirectories) {
  AddOldData();
  ASSERT_TRUE(Restore(Options()).ok());
  testing::FaultyFiles read_only(disk_, Code::kUnknown);
  read_only.FailWhere([](testing::FileOperation operation, const Files::Path& /*path*/) {
    return operation == testing::FileOperation::kCreate;
  });
  const auto refused = UndoLastRestore(
      {.data_dir = kDataDir, .is_preview = true}, node_,
      {.files = read_only, .clock = real_clock_, .progress = progress_, .resolver = resolver_});
  EXPECT_EQ(refused.status().code(), Code::kPermissionDenied);
}

TEST_F(MemberRestoreTest, AnUndoIsRefusedIfTheOldDirectoryHasLostAFile) {
  for (const char* part : {"member/snap/db", "member/snap/1.snap", "member/wal", "member"}) {
    ASSERT_TRUE(disk_.RemoveTree(kDataDir.parent_path()).ok());
    AddOldData();
    Put(disk_, kDataDir / "member/snap/1.snap", "the old state of raft");
    const auto journal = Restore(Options());
    ASSERT_TRUE(journal.ok()) << journal.status().message();
    const auto restored = TreeOf(disk_, kDataDir);
    ASSERT_TRUE(disk_.RemoveTree(*KeptIn(*journal).begin() / part).ok());
    for (const bool is_preview : {true, false}) {
      const Status refused = UndoLast({.data_dir = kDataDir, .is_preview = is_preview}).status();
      EXPECT_EQ(refused.code(), Code::kFailedPrecondition);
      EXPECT_TRUE(
          testing::HasParts(refused.message(), {(*KeptIn(*journal).begin() / part).string()}));
    }
    EXPECT_EQ(TreeOf(disk_, kDataDir), restored);
  }
}

TEST_F(MemberRestoreTest, AReportWithoutTheOldFilesNeedsTheOldDatabase) {
  AddOldData();
  auto journal = Restore(Options());
  ASSERT_TRUE(journal.ok()) << journal.status().message();
  journal->old_files.clear();
  ASSERT_TRUE(SaveJournal(disk_, *journal).ok());
  EXPECT_TRUE(UndoLast({.data_dir = kDataDir, .is_preview = true}).ok());
  ASSERT_TRUE(disk_.RemoveTree(*KeptIn(*journal).begin() / "member").ok());
  const Status refused = UndoLast({.data_dir = kDataDir}).status();
  EXPECT_EQ(refused.code(), Code::kFailedPrecondition);
  EXPECT_TRUE(testing::HasParts(refused.message(),
                                {(*KeptIn(*journal).begin() / "member/snap/db").string()}));
}

class StaticPodRestoreTest : public KubeadmNodeTest {
 protected:
  testing::RecordedProgress progress_;
  const Env env_{.files = files, .clock = clock, .progress = progress_, .resolver = resolver};
  const RunOptions run_{.plan = plan, .member = "cp-1", .snapshot = "/snapshot.db"};
};

TEST_F(StaticPodRestoreTest, IsContinuedAndUndoneOnlyWithItsManifests) {
  options.until = Stage::kStopping;
  ASSERT_TRUE(Run().ok());
  const Status refused = MemberRestore::Prepare(run_, {}, env_)->Execute().status();
  EXPECT_EQ(refused.code(), Code::kFailedPrecondition);
  EXPECT_TRUE(testing::HasParts(refused.message(), {"--kubeadm", "restore undo"}));
  const auto undone = UndoLastRestore({}, node, env_);
  ASSERT_TRUE(undone.ok()) << undone.status().message();
  ExpectAllRunOn("old");
}

}  // namespace
}  // namespace warden::restore
