#include "exporter/backup/reclaim_plan.h"

#include <gtest/gtest.h>

#include <array>
#include <random>

#include "tests/unit/backup/backups.h"

namespace warden::backup {
namespace {

// Eight backups of 100 bytes, from "a" (the oldest) to "h".
class ReclaimPlanTest : public ::testing::Test {
 protected:
  ReclaimPlanTest() {
    for (char id = 'h'; id >= 'a'; --id) {
      backups_.push_back({.id = std::string(1, id),
                          .revision = id,
                          .created = kNow - std::chrono::hours('h' - id),
                          .size_bytes = 100,
                          .verification_level = 2});
    }
  }
  Brief& Backup(char id) { return backups_.at(static_cast<std::size_t>('h' - id)); }
  void PinBy(char id, PinKind kind) {
    Backup(id).holds.push_back({.kind = kind, .since = kNow, .until = kNow + Seconds(60)});
  }
  std::string Plan(std::uint64_t needed, std::uint64_t wanted = 0) const {
    constexpr std::array kVerbs = {"expire ", "offload ", "discard ", "cut ", "delete ", "lose "};
    std::string text;
    for (const ReclaimStep& step :
         ChooseSteps(ListSteps(backups_, options_, limit_), needed, std::max(needed, wanted))) {
      text += kVerbs.at(static_cast<std::size_t>(step.kind)) + step.id + "; ";
    }
    return text;
  }

  std::vector<Brief> backups_;
  ReclaimOptions options_{.keep_verified_min = 2, .now = kNow};
  ReclaimStep::Kind limit_ = ReclaimStep::Kind::kDelete;
};

TEST_F(ReclaimPlanTest, GivesUpTheLeastValuableFirstAndNothingInVain) {
  PinBy('a', PinKind::kAlert);
  PinBy('d', PinKind::kArchiveBase);
  options_.expired = {"e"};
  options_.offload.ids = {"c", "d", "f", "h"};
  options_.cuts = {{.base = "f", .bytes = 50, .released = {"d"}}};
  EXPECT_EQ(Plan(101), "expire e; offload c; ");
  EXPECT_EQ(Plan(550), "expire e; offload c; cut f; offload d; delete b; delete a; ");
  EXPECT_EQ(Plan(551), "");
  limit_ = ReclaimStep::Kind::kOffload;
  EXPECT_EQ(Plan(201), "");
}

TEST_F(ReclaimPlanTest, TheArchiveGetsAsMuchRoomAsPossibleIfTheSnapshotFits) {
  EXPECT_EQ(Plan(0, 150), "delete b; delete c; ");
  EXPECT_EQ(Plan(600, 900), Plan(600));
  EXPECT_EQ(Plan(601, 900), "");
}

TEST_F(ReclaimPlanTest, SparesPinsAndTheLastBackupOfEachHistory) {
  Backup('a').cluster_id = 7;
  Backup('b').revision = 1'000;
  PinBy('c', PinKind::kCorruption);
  PinBy('d', PinKind::kMassDeletion);
  Backup('e').holds.push_back({.kind = PinKind::kAlert});
  EXPECT_EQ(Plan(100), "delete f; ");
  EXPECT_EQ(Plan(101), "");
}

TEST_F(ReclaimPlanTest, BackupsSinceALossGoFirstAndTheLastOneBeforeItStays) {
  options_.loss_after = Backup('d').created + Seconds(1);
  EXPECT_EQ(Plan(500), "delete e; delete f; delete b; delete c; delete a; ");
  EXPECT_EQ(Plan(501), "");
}

TEST_F(ReclaimPlanTest, BackupsFromTheFutureDoNotDisplaceTheNewest) {
  for (const char id : {'g', 'h'}) Backup(id).created += std::chrono::days(90);
  EXPECT_EQ(Plan(400), "delete b; delete c; delete d; delete a; ");
  EXPECT_EQ(Plan(401), "");
}

TEST_F(ReclaimPlanTest, TheArchiveIsNotCutIfABackupHasToGoAnyway) {
  for (const char id : {'d', 'e'}) PinBy(id, PinKind::kArchiveBase);
  options_.cuts = {{.base = "e", .bytes = 2, .released = {"d"}},
                   {.base = "h", .bytes = 2, .released = {"e"}}};
  EXPECT_EQ(Plan(2), "cut e; ");
  EXPECT_EQ(Plan(200), "delete b; delete c; ");
  EXPECT_EQ(Plan(300), "cut e; delete b; delete c; delete d; ");
}

TEST_F(ReclaimPlanTest, QuarantinedSnapshotsGoFirst) {
  for (const char id : {'f', 'g', 'h'}) Backup(id).quarantined = "corrupt";
  PinBy('g', PinKind::kAlert);
  options_.cuts = {{.base = "e", .bytes = 100}};
  EXPECT_EQ(Plan(700), "discard f; discard g; discard h; cut e; delete b; delete c; delete a; ");
}

TEST_F(ReclaimPlanTest, WhatExistsNowhereElseGoesLastAndOnlyForTheSnapshotItself) {
  options_.offload.copied = {"e"};
  options_.offload.pending = {"a", "b", "d", "f"};
  EXPECT_EQ(Plan(200), "delete e; delete c; ");
  EXPECT_EQ(Plan(201), "");
  limit_ = ReclaimStep::Kind::kDeletePending;
  EXPECT_EQ(Plan(200, 900), "delete e; delete c; ");
  EXPECT_EQ(Plan(201, 900), "delete e; delete c; lose b; ");
}

TEST_F(ReclaimPlanTest, ABaseOfTheDestinationsWindowIsOffloadedButNeverDeleted) {
  for (const char id : {'a', 'b', 'c', 'd'}) PinBy(id, PinKind::kOperator);
  PinBy('e', PinKind::kOffsiteBase);
  PinBy('f', PinKind::kArchiveBase);
  options_.cuts = {{.base = "h", .released = {"f"}, .pins_offsite_bases = true}};
  options_.offload.copied = {"e", "f"};
  EXPECT_EQ(Plan(1), "");
  options_.offload.ids = {"e", "f"};
  EXPECT_EQ(Plan(200), "offload e; cut h; offload f; ");
}

TEST_F(ReclaimPlanTest, RequestedBackupsGoBeforeScheduledOnes) {
  Backup('e').came_over_http = true;
  EXPECT_EQ(Plan(200), "delete e; delete b; ");
}

TEST_F(ReclaimPlanTest, AnAssembledBackupJoinsTheSpreadIfNoSnapshotIsOldEnough) {
  Backup('a').created -= std::chrono::days(9);
  Backup('b').created -= std::chrono::days(8);
  Backup('b').is_assembled = true;
  EXPECT_EQ(Plan(500), "delete b; delete d; delete e; delete f; delete c; ");
  backups_.pop_back();
  EXPECT_EQ(Plan(400), "delete d; delete e; delete f; delete c; ");
  EXPECT_EQ(Plan(401), "");
}

TEST_F(ReclaimPlanTest, TheBackupThatReplacesAnOffloadedOneInTheSpreadIsNotCountedAsRoom) {
  for (const char id : {'a', 'b'}) Backup(id).created -= std::chrono::days(2);
  options_.offload.ids = {"b"};
  EXPECT_EQ(Plan(500), "offload b; delete d; delete e; delete f; delete c; ");
  EXPECT_EQ(Plan(501), "");
}

TEST_F(ReclaimPlanTest, TheSpreadIsOffloadedOnlyToADestinationThatKeepsItsCopies) {
  for (char id = 'a'; id <= 'f'; ++id) Backup(id).created -= std::chrono::days(2 * ('g' - id));
  // c is eight days old, and f two. d is the next to be a week old.
  EXPECT_EQ(Plan(400), "delete a; delete b; delete e; delete d; ");
  EXPECT_EQ(Plan(401), "");
  options_.offload.ids = {"a", "b", "c", "d", "e", "f"};
  EXPECT_EQ(Plan(600), "offload a; offload b; offload c; offload d; offload e; offload f; ");
  options_.offload.has_lost_copies = true;
  EXPECT_EQ(Plan(400), "offload a; offload b; offload d; offload e; ");
  EXPECT_EQ(Plan(401), "");
}

// A disk with room for a few backups, for two months.
TEST(ReclaimPlanProperty, TheSpreadMovesWithTime) {
  for (std::uint32_t seed = 0; seed < 20; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    const std::size_t room = 6 + random() % 5;
    std::vector<Brief> backups;
    for (int hour = 0; hour < 24 * 60; hour += 1 + static_cast<int>(random() % 3)) {
      const WallTime now = kNow + std::chrono::hours(hour);
      backups.insert(backups.begin(), {.id = std::to_string(hour),
                                       .revision = hour,
                                       .created = now,
                                       .size_bytes = 1,
                                       .verification_level = 2});
      if (backups.size() <= room) continue;
      const auto plan = ChooseSteps(
          ListSteps(backups, {.keep_verified_min = 2, .now = now}, ReclaimStep::Kind::kDelete), 1,
          1);
      ASSERT_EQ(plan.size(), 1U);
      std::erase_if(backups, [&](const Brief& each) { return each.id == plan[0].id; });
      for (const int days : {1, 7}) {
        const auto is_in_range = [&](const Brief& each) {
          const auto age = now - each.created;
          return age >= std::chrono::days(days) && age <= std::chrono::days(2 * days + 1);
        };
        ASSERT_TRUE(hour < 24 * days || std::ranges::any_of(backups, is_in_range)) << hour;
      }
    }
  }
}

}  // namespace
}  // namespace warden::backup
