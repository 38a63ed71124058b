#include "exporter/archive/retention.h"

#include <gtest/gtest.h>

#include <set>

#include "exporter/archive/bases.h"
#include "exporter/archive/window.h"
#include "tests/unit/backup/backups.h"

namespace warden::archive {
namespace {

using backup::Brief;

constexpr Seconds kDay{24L * 3600};
constexpr Seconds kHour{3600};

Brief BackupAt(int hour) {
  Brief brief;
  brief.id = backup::IdOfBackup(hour);
  brief.cluster_id = 1;
  brief.verification_level = 2;
  brief.revision = 1'000 + 10 * hour;
  brief.created = backup::kNow + hour * kHour;
  return brief;
}

Period PeriodOf(int first_hour, int last_hour) {
  return {.from = backup::kNow + first_hour * kHour,
          .to = backup::kNow + last_hour * kHour,
          .first_revision = 1'000 + 10 * first_hour,
          .last_revision = 1'000 + 10 * last_hour};
}

SegmentFile SegmentOf(const std::string& chain, std::int64_t first) {
  return {.name = SegmentName(chain, first, first + 9),
          .chain = chain,
          .first = first,
          .last = first + 9};
}

// A week with a backup and a segment each hour, of which retention keeps only the last six backups
// and those that are held.
TEST(Keeping, EveryMomentOfTheLastDayCanBeRestored) {
  const std::string chain = backup::IdOfBackup(0);
  ArchiveListing archive{.chains = {{.id = chain, .cluster_id = 1, .after = 1'000}},
                         .segments = {}};
  std::vector<Brief> backups;
  for (int hour = 0; hour < 24 * 7; ++hour) {
    const WallTime now = backup::kNow + hour * kHour;
    backups.insert(backups.begin(), BackupAt(hour));
    archive.chains.front().periods = {PeriodOf(0, hour)};
    const KeepPlan plan = PlanKeeping(backups, archive, {}, kDay, now);
    for (Brief& backup : backups) {
      if (std::ranges::find(plan.hold, backup.id) != plan.hold.end()) {
        backup.holds = {{.kind = backup::PinKind::kArchiveBase}};
      }
      if (std::ranges::find(plan.release, backup.id) != plan.release.end()) backup.holds.clear();
    }
    for (const SegmentFile& old : plan.old_segments) {
      std::erase_if(archive.segments, [&](const auto& each) { return each.name == old.name; });
    }
    const Brief newest = backups.front();
    std::erase_if(backups, [&](const Brief& backup) {
      return backup.holds.empty() && newest.created - backup.created > 6 * kHour;
    });
    archive.segments.push_back(SegmentOf(chain, 1'001 + 10 * hour));
    if (hour < 25) continue;
    // The newest backup from before the day, and every segment behind it.
    const auto base = std::ranges::find_if(
        backups, [&](const Brief& backup) { return backup.created <= now - kDay; });
    ASSERT_NE(base, backups.end()) << hour;
    EXPECT_LE(archive.segments.front().first, *base->revision + 1) << hour;
    EXPECT_LT(archive.segments.size(), 24U + 6 + 3) << hour;
    EXPECT_LT(backups.size(), 6U + 1 + 6) << hour;
  }
}

TEST(Keeping, AnEndedChainGoesWhenTheNextChainHasTheWholeTime) {
  const std::string chain = backup::IdOfBackup(0);
  ArchiveListing archive{.chains = {{.id = chain,
                                     .cluster_id = 1,
                                     .after = 1'000,
                                     .ended = "a gap",
                                     .periods = {PeriodOf(0, 1)}},
                                    {.id = backup::IdOfBackup(2 * 3'600),
                                     .cluster_id = 1,
                                     .after = 1'020,
                                     .periods = {PeriodOf(2, 25)}}},
                         .segments = {SegmentOf(chain, 1'001)}};
  Brief held = BackupAt(0);
  held.holds = {{.kind = backup::PinKind::kArchiveBase}};
  // Neither a clock that jumps nor a long outage makes the chain old.
  KeepPlan plan = PlanKeeping({held}, archive, {}, kDay, backup::kNow + 100 * kDay);
  EXPECT_TRUE(plan.old_segments.empty() && plan.old_chains.empty() && plan.release.empty());
  archive.chains.back().periods = {PeriodOf(2, 27)};
  plan = PlanKeeping({held}, archive, {}, kDay, backup::kNow + 27 * kHour);
  EXPECT_EQ(plan.old_segments.size(), 1U);
  EXPECT_EQ(plan.old_chains.size(), 1U);
  EXPECT_EQ(plan.release, std::vector<std::string>{held.id});
}

TEST(Keeping, AnAssembledBackupProvesNothing) {
  const Chain chain{.id = backup::IdOfBackup(0), .cluster_id = 1, .after = 1'000};
  const Brief taken = BackupAt(0);
  Brief assembled = BackupAt(1);
  assembled.is_assembled = true;
  const std::vector<Brief> backups{assembled, taken};
  const auto on_chain = BackupsOn(chain, 2'000, backups, {});
  ASSERT_EQ(on_chain.size(), 1U);
  EXPECT_EQ(on_chain.front()->id, taken.id);
}

TEST(Keeping, ACrashLoopRequestsFewBases) {
  std::vector<Brief> pinned;
  for (WallTime now = backup::kNow; now < backup::kNow + kDay; now += Seconds(10)) {
    if (!MayRequestBase(pinned, true, kDay, now)) continue;
    pinned.push_back({.created = now, .holds = {{.kind = backup::PinKind::kArchiveBase}}});
  }
  EXPECT_EQ(pinned.size(), 12U);
}

TEST(Keeping, AChainWithoutABaseKeepsTheChainThatItContinues) {
  const std::string first = backup::IdOfBackup(0);
  const std::string second = backup::IdOfBackup(3'600);
  const ArchiveListing archive{.chains = {{.id = first,
                                           .cluster_id = 1,
                                           .after = 1'000,
                                           .ended = "a restart",
                                           .periods = {PeriodOf(0, 1)}},
                                          {.id = second,
                                           .cluster_id = 1,
                                           .after = 1'010,
                                           .periods = {PeriodOf(1, 30)},
                                           .follows = first}},
                               .segments = {SegmentOf(first, 1'001), SegmentOf(second, 1'011)}};
  const KeepPlan plan = PlanKeeping({BackupAt(0)}, archive, {}, kDay, backup::kNow + 30 * kHour);
  EXPECT_TRUE(plan.old_segments.empty());
  EXPECT_EQ(plan.hold, std::vector{BackupAt(0).id});
}

TEST(Keeping, EachCutLeavesABaseWithAllLaterSegments) {
  const std::string chain = backup::IdOfBackup(0);
  ArchiveListing archive{.chains = {{.id = chain, .cluster_id = 1, .after = 1'000}}};
  for (int hour = 0; hour < 9; ++hour)
    archive.segments.push_back(SegmentOf(chain, 1'001 + 10 * hour));
  std::vector<Brief> backups = {BackupAt(6), BackupAt(3), BackupAt(0)};
  backups[1].holds = backups[2].holds = {{.kind = backup::PinKind::kArchiveBase}};

  const std::vector<WindowCut> cuts = PlanCuts(backups, archive, {});
  ASSERT_EQ(cuts.size(), 2U) << "the changes after the newest backup are protected";
  EXPECT_EQ(cuts[0].plan.old_segments.back().last, backups[1].revision);
  EXPECT_EQ(cuts[0].plan.release, std::vector{backups[2].id});
  EXPECT_EQ(cuts[1].plan.old_segments.back().last, backups[0].revision);
  EXPECT_EQ(cuts[1].plan.hold, std::vector{backups[0].id});

  const std::vector<WindowCut> limited = PlanCuts(backups, archive, {}, {backups[1]});
  ASSERT_EQ(limited.size(), 1U);
  EXPECT_EQ(limited[0].plan.old_segments.back().last, backups[1].revision);
}

TEST(Keeping, TheLastCutReleasesTheBasesOfAStoppedArchive) {
  const std::string chain = backup::IdOfBackup(0);
  const ArchiveListing archive{.chains = {{.id = chain, .cluster_id = 1, .after = 1'000}},
                               .segments = {SegmentOf(chain, 1'001)}};
  std::vector<Brief> backups = {BackupAt(6), BackupAt(0)};
  backups[1].holds = {{.kind = backup::PinKind::kArchiveBase}};

  const std::vector<WindowCut> cuts = PlanCuts(backups, archive, {});
  ASSERT_EQ(cuts.size(), 1U);
  EXPECT_EQ(cuts[0].plan.release, std::vector{backups[1].id});
}

// The IDs of the bases that are still pinned after all cuts.
std::set<std::string> FindProtectedBases(const std::vector<Brief>& backups,
                                         const ArchiveListing& archive) {
  const Eras eras = Eras::Find(archive, [](const SegmentFile& file) -> Result<Segment> {
    return Status(Code::kNotFound, file.name);
  });
  std::set<std::string> pinned;
  for (const Brief& each : backups) {
    if (HasArchiveHold(each)) pinned.insert(each.id);
  }
  for (const WindowCut& cut : PlanCuts(backups, archive, eras)) {
    pinned.insert(cut.plan.hold.begin(), cut.plan.hold.end());
    for (const std::string& id : cut.plan.release) pinned.erase(id);
  }
  return pinned;
}

Brief BaseAt(int hour) {
  Brief base = BackupAt(hour);
  base.holds = {{.kind = backup::PinKind::kArchiveBase}};
  return base;
}

TEST(Keeping, AChainThatEndsAtItsBaseReleasesIt) {
  const std::string chain = backup::IdOfBackup(0);
  ArchiveListing archive{
      .chains = {{.id = chain, .cluster_id = 1, .after = 1'000, .ended = "a gap"}},
      .segments = {SegmentOf(chain, 1'001)}};
  const Brief base = BaseAt(1);
  EXPECT_TRUE(FindProtectedBases({base}, archive).empty());
  archive.segments.push_back(SegmentOf(chain, 1'011));
  EXPECT_EQ(FindProtectedBases({base}, archive), std::set{base.id});
}

// The backup was taken while the archive was stopped, and the cluster was wiped before it resumed.
TEST(Keeping, AnAbandonedChainKeepsItsBaseOnlyForChangesThatNoBackupHas) {
  const std::string chain = backup::IdOfBackup(0);
  ArchiveListing archive{.chains = {{.id = chain,
                                     .cluster_id = 1,
                                     .after = 1'000,
                                     .ended = "a wipe",
                                     .ended_at = backup::kNow + 4 * kHour,
                                     .covered = backup::kNow + kHour,
                                     .is_abandoned = true}},
                         .segments = {SegmentOf(chain, 1'001)}};
  const Brief base = BaseAt(0);
  Brief last = BackupAt(3);
  EXPECT_TRUE(FindProtectedBases({last, base}, archive).empty());
  EXPECT_EQ(FindProtectedBases({BackupAt(5), base}, archive), std::set{base.id})
      << "a backup from after the wipe is on another timeline, whatever its revision";
  last.revision = 1'009;
  EXPECT_EQ(FindProtectedBases({last, base}, archive), std::set{base.id});
}

// The backup was taken while the archive was stopped, so the next chain cannot use it as its base.
TEST(Keeping, AResumedChainKeepsTheOldBaseOnlyOnceItHasPassedTheNewestBackup) {
  const std::string first = backup::IdOfBackup(0);
  const std::string second = backup::IdOfBackup(5 * 3'600);
  ArchiveListing archive{
      .chains = {{.id = first, .cluster_id = 1, .after = 1'000, .ended = "a restart"},
                 {.id = second, .cluster_id = 1, .after = 1'010, .follows = first}},
      .segments = {SegmentOf(first, 1'001), SegmentOf(second, 1'011)}};
  const std::vector<Brief> backups = {BackupAt(3), BaseAt(0)};
  EXPECT_TRUE(FindProtectedBases(backups, archive).empty());
  archive.segments.push_back(SegmentOf(second, 1'021));
  archive.segments.push_back(SegmentOf(second, 1'031));
  EXPECT_EQ(FindProtectedBases(backups, archive), std::set{backups[1].id});
}

}  // namespace
}  // namespace warden::archive
