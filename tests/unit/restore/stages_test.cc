// Tests the stages as `recover` calls them: each with a node that is opened from the journal.
#include "exporter/restore/stages.h"

#include <gtest/gtest.h>

#include <functional>
#include <initializer_list>

#include "tests/unit/restore/kubeadm/fixture.h"

namespace warden::restore {
namespace {

class StagesTest : public KubeadmNodeTest {
 public:
  void TestBody() override {}

  // Fails from the n-th call of the undo on. Returns whether the undo has made so many calls.
  bool RevertAfterFailureAt(int n) {
    EXPECT_TRUE(Run().ok());
    const Journal receipt = NewestJournal();
    EXPECT_TRUE(Back(UndoStage::kStop).ok());
    node.Write("/var/lib/etcd/member/wal/later.wal", "a later write");
    files.FailFrom(n);
    const bool has_failed = !Back(UndoStage::kPutBack).ok();
    files.FailNever();
    const Status reverted = Back(UndoStage::kRevert);
    EXPECT_TRUE(reverted.ok()) << reverted.message();
    for (const Stage stage : {Stage::kStarting, Stage::kChecking, Stage::kResuming}) {
      const Status done = Forward(stage);
      EXPECT_TRUE(done.ok()) << done.message();
    }
    ExpectAllRunOn("new");
    EXPECT_EQ(node.Read("/var/lib/etcd/member/wal/later.wal"), "a later write");
    EXPECT_EQ(NewestJournal().state, RunState::kDone);
    EXPECT_EQ(NewestJournal().old_files, receipt.old_files);
    EXPECT_TRUE(UndoNewest().ok());
    ExpectAllRunOn("old");
    return has_failed;
  }

 protected:
  Status Forward(Stage stage) {
    return WithMember([&](MemberRun& member) { return RunStage(stage, OptionsOfRun(), member); });
  }
  Status Back(UndoStage stage) {
    return WithMember([&](MemberRun& member) { return RunUndoStage(stage, member); });
  }

 private:
  Status WithMember(const std::function<Status(MemberRun&)>& action) {
    const Env env = MakeContext().env;
    const Journal journal = NewestJournal();
    WARDEN_ASSIGN_OR_RETURN(const auto opened, machine::ReopenNode(journal.procedure, {env, node}));
    MemberRun member{.node = *opened, .env = env, .journal = journal};
    return action(member);
  }
};

TEST_F(StagesTest, AnUndoCanBeRevertedAfterAFailureAtAnyPoint) {
  int calls = 1;
  while (!HasFailure() && StagesTest().RevertAfterFailureAt(calls)) ++calls;
  EXPECT_GT(calls, 20);
}

TEST_F(StagesTest, TheOldDataIsBackBeforeAnythingStarts) {
  ASSERT_TRUE(Run().ok());
  ASSERT_TRUE(Back(UndoStage::kStop).ok());
  ASSERT_TRUE(Back(UndoStage::kPutBack).ok());
  node.Sync();
  EXPECT_TRUE(node.running().empty());
  EXPECT_EQ(node.Read(kDatabase), "old");
  EXPECT_EQ(Forward(Stage::kStarting).code(), Code::kFailedPrecondition);
  ASSERT_TRUE(Back(UndoStage::kStart).ok());
  ExpectAllRunOn("old");
}

TEST_F(StagesTest, DataThatWasNeverInPlaceCannotReturn) {
  options.until = Stage::kStopping;
  ASSERT_TRUE(Run().ok());
  EXPECT_EQ(Back(UndoStage::kRevert).code(), Code::kFailedPrecondition);
}

}  // namespace
}  // namespace warden::restore
