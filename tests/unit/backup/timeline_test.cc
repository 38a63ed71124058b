// Times that are certain, and no others.
#include "exporter/backup/timeline.h"

#include <gtest/gtest.h>

#include "exporter/backup/summary.h"
#include "tests/unit/backup/backups.h"
#include "tests/unit/support/memory_files.h"

namespace warden::backup {
namespace {

constexpr std::uint64_t kCluster = 7;

WallTime At(int minute) {
  return kNow + std::chrono::minutes(minute);
}

// Its stream begins at the minute, and it is complete a minute later.
Manifest BackupAt(int minute, std::int64_t before, std::int64_t revision, std::int64_t compacted) {
  Manifest backup = MakeManifest(IdOfBackup(minute), SnapshotFile());
  backup.cluster_id = kCluster;
  backup.started = At(minute);
  backup.created = At(minute + 1);
  backup.revision_before = before;
  backup.revision = revision;
  backup.contents = {{"compact_revision", compacted}};
  return backup;
}

class TimelineTest : public ::testing::Test {
 protected:
  Timeline Known() const {
    return TimelineOf(Summarize(listing_)->backups, marks_, kCluster, At(300));
  }

  // Hourly; the newest first.
  Listing listing_{.backups = {BackupAt(120, 300, 305, 150), BackupAt(60, 200, 202, 50),
                               BackupAt(0, 100, 100, 0)},
                   .strangers = {}};
  std::vector<RevisionMark> marks_ = {{kCluster, 400, At(180)}, {8, 9'999, At(30)}};
};

TEST_F(TimelineTest, ChoosesTheNewestRevisionThatIsCertainlyNotLater) {
  struct Case {
    int minute;
    std::int64_t before, after;  // 0: unknown
  };
  for (const auto& [minute, before, after] : std::vector<Case>{{-1, 0, 0},
                                                               {0, 100, 100},
                                                               {30, 100, 202},
                                                               {60, 200, 202},
                                                               {61, 202, 305},
                                                               {119, 202, 305},
                                                               {121, 305, 400},
                                                               {180, 305, 400},
                                                               {181, 0, 0}}) {
    const auto state = Known().At(At(minute));
    EXPECT_EQ(state ? state->before.revision : 0, before) << minute;
    EXPECT_EQ(state ? state->after.revision : 0, after) << minute;
  }
}

TEST_F(TimelineTest, KnowsTheTimesOfASnapshot) {
  EXPECT_EQ(Known().TimesOf(150, 305), (TimeRange{At(60), At(120)}));
  EXPECT_EQ(Known().TimesOf(1, 202), (TimeRange{At(0), At(60)}));
  EXPECT_EQ(Known().TimesOf(250, 305), std::nullopt) << "one moment is no range";
  EXPECT_EQ(Timeline().TimesOf(1, 305), std::nullopt);
}

TEST_F(TimelineTest, NamesABackupThatHasTheRevision) {
  const Timeline known = Known();
  EXPECT_EQ(known.BackupWith(60), IdOfBackup(0));
  EXPECT_EQ(known.BackupWith(120), IdOfBackup(60));
  EXPECT_EQ(known.BackupWith(160), IdOfBackup(60));
  EXPECT_EQ(known.BackupWith(300), IdOfBackup(120));
  EXPECT_EQ(known.BackupWith(306), "");
  listing_.backups[1].quarantined = "wrong";
  EXPECT_EQ(Known().BackupWith(120), "");
}

// A restore can keep the id of the cluster and lower its revision. Or a clock was wrong.
TEST_F(TimelineTest, IgnoresWhatALaterRevisionContradicts) {
  listing_.backups.push_back(BackupAt(90, 150, 150, 0));
  marks_.push_back({kCluster, 9'000, At(65)});
  const Timeline known = Known();
  const auto state = known.At(At(70));
  ASSERT_TRUE(state);
  EXPECT_EQ(state->before.revision, 100) << "not 202, which is of the time before the restore";
  EXPECT_EQ(state->after.revision, 150);
  EXPECT_EQ(known.TimesOf(160, 250), std::nullopt);
  EXPECT_EQ(known.BackupWith(201), IdOfBackup(120)) << "not the backup from before the restore";
}

TEST_F(TimelineTest, IgnoresTimesThatCannotBe) {
  listing_.backups = {BackupAt(400, 500, 500, 0), BackupAt(60, 200, 202, 50)};
  listing_.backups[1].created = At(59);
  marks_.clear();
  EXPECT_FALSE(Known().At(At(60)));
  EXPECT_FALSE(Known().At(At(300)));
}

TEST_F(TimelineTest, IsReadFromTheDirectory) {
  testing::MemoryFiles files;
  EXPECT_FALSE(Timeline::Load(files, kDirectory, kCluster, kNow).ok());
  ASSERT_TRUE(files.MakeDirectories(kDirectory).ok());
  ASSERT_TRUE(SaveRevisionMark(files, kDirectory, {kCluster, 400, At(0)}).ok());
  const auto known = Timeline::Load(files, kDirectory, kCluster, At(10));
  ASSERT_TRUE(known.ok()) << known.status().message();
  EXPECT_EQ(known->TimesOf(1, 400), std::nullopt);
  EXPECT_FALSE(known->At(At(0)));
}

}  // namespace
}  // namespace warden::backup
