// Tests which files remain after a prune. retention_test.cc covers the rules themselves.
#include "exporter/backup/prune.h"

#include <gtest/gtest.h>

#include <utility>

#include "exporter/backup/loss_record.h"
#include "exporter/backup/reliance.h"
#include "tests/unit/backup/fault_worlds.h"

namespace warden::backup {
namespace {

class PruneTest : public ::testing::Test {
 protected:
  PruneTest() {
    for (int n = 1; n <= 4; ++n) ids_.push_back(StoreVerified(disk_, kDirectory, n).id);
  }
  // Returns the remaining backups, newest first.
  Ids PruneToLastOne() {
    config::RetentionConfig retention;
    retention.rules = {{.keep_last = 1}};
    retention.keep_verified_min = 1;
    const Result<Deletion> pruned = Prune(files_, kDirectory, retention, kNow);
    EXPECT_TRUE(pruned.ok() && pruned->failure.ok());
    return WholeBackups(disk_, kDirectory);
  }

  testing::MemoryFiles disk_;
  testing::FaultyFiles files_{disk_};
  Ids ids_;
};

TEST_F(PruneTest, KeepsTheLastBackupBeforeARestore) {
  const auto move_to_restored_cluster = [](Manifest& manifest) { manifest.cluster_id = 0xb2; };
  for (const std::string& id : {ids_[2], ids_[3]}) {
    ASSERT_TRUE(ChangeManifest(disk_, kDirectory, id, move_to_restored_cluster).ok());
  }
  EXPECT_EQ(PruneToLastOne(), (Ids{ids_[3], ids_[1]}));
}

TEST_F(PruneTest, KeepsTheLastBackupBeforeARestoreAlthoughAnotherHasALaterDate) {
  ASSERT_TRUE(ChangeManifest(disk_, kDirectory, ids_[1], [](Manifest& last) {
                last.revision = 5000;
              }).ok());
  ASSERT_TRUE(ChangeManifest(disk_, kDirectory, ids_[3], [](Manifest& restored) {
                restored.cluster_id = 0xb2;
              }).ok());
  EXPECT_EQ(PruneToLastOne(), (Ids{ids_[3], ids_[2], ids_[1]}));
}

TEST_F(PruneTest, AnAdoptionKeepsItsBackupAndNoOther) {
  for (const int i : {1, 3}) {
    ASSERT_TRUE(Pin(disk_, kDirectory, ids_[i], MakeOldHistoryPin(kNow)).ok());
  }
  EXPECT_EQ(PruneToLastOne(), (Ids{ids_[3], ids_[1]}));
}

TEST_F(PruneTest, IsPausedByAWipeThatFollowsALongGapOrAClockStep) {
  const auto store = [&](int hour, std::int64_t revision) {
    Manifest manifest = StoreVerified(disk_, kDirectory, hour);
    manifest.started = manifest.created;
    manifest.revision = revision;
    ASSERT_TRUE(WriteManifest(disk_, kDirectory, manifest).ok());
  };
  store(99, 1);  // four days after the previous backup
  ASSERT_TRUE(UpdateLossRecord(disk_, kDirectory, kNow).ok());
  EXPECT_FALSE(CheckRetentionMayDelete(disk_, kDirectory).ok());

  ASSERT_TRUE(disk_.Remove(kDirectory / kLossName).ok());
  store(900, 5000);  // taken before the wipe, while the clock was a month ahead
  ASSERT_TRUE(UpdateLossRecord(disk_, kDirectory, kNow).ok());
  EXPECT_FALSE(CheckRetentionMayDelete(disk_, kDirectory).ok());
}

TEST_F(PruneTest, KeepsABackupThatIsPinnedAfterTheDecision) {
  // The prune decides first and locks afterwards, so another process can get in between.
  bool is_pinned = false;
  files_.FailWhere([&](testing::FileOperation operation, const Files::Path& /*path*/) {
    if (operation == testing::FileOperation::kLock && !std::exchange(is_pinned, true)) {
      const Hold pin{.by = "manual", .since = kNow, .until = {}, .reason = "audit"};
      EXPECT_TRUE(Pin(disk_, kDirectory, ids_[1], pin).ok());
    }
    return false;
  });
  EXPECT_EQ(PruneToLastOne(), (Ids{ids_[3], ids_[1]}));
}

}  // namespace
}  // namespace warden::backup
