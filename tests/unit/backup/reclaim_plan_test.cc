#include "exporter/backup/reclaim_plan.h"

#include <gtest/gtest.h>

#include <array>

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
  std::string Plan(std::uint64_t bytes) const {
    constexpr std::array kVerbs = {"expire ", "offload ", "cut ", "delete "};
    std::string text;
    for (const ReclaimStep& step : PlanReclaim(backups_, options_, bytes)) {
      text += kVerbs.at(static_cast<std::size_t>(step.kind)) + step.id + "; ";
    }
    return text;
  }

  std::vector<Brief> backups_;
  ReclaimOptions options_{.may_delete = true, .keep_verified_min = 2, .now = kNow};
};

TEST_F(ReclaimPlanTest, GivesUpTheLeastValuableFirstAndNothingInVain) {
  PinBy('a', PinKind::kAlert);
  PinBy('d', PinKind::kArchiveBase);
  options_.expired = {"e"};
  options_.offloadable = {"c", "d", "f", "h"};
  options_.cuts = {{.base = "f", .bytes = 50, .released = {"d"}}};
  EXPECT_EQ(Plan(101), "expire e; offload c; ");
  EXPECT_EQ(Plan(550), "expire e; offload c; cut f; offload d; delete b; delete a; ");
  EXPECT_EQ(Plan(551), "");
  options_.may_delete = false;
  EXPECT_EQ(Plan(351), "");
}

TEST_F(ReclaimPlanTest, SparesPinsAndTheLastBackupOfEachHistory) {
  Backup('a').cluster_id = 7;
  Backup('b').revision = 1'000;
  PinBy('c', PinKind::kOperator);
  PinBy('d', PinKind::kMassDeletion);
  Backup('e').holds.push_back({.kind = PinKind::kAlert});
  EXPECT_EQ(Plan(100), "delete f; ");
  EXPECT_EQ(Plan(101), "");
}

TEST_F(ReclaimPlanTest, BackupsFromTheFutureDoNotDisplaceTheNewest) {
  for (const char id : {'g', 'h'}) Backup(id).created += std::chrono::days(90);
  EXPECT_EQ(Plan(400), "delete a; delete b; delete c; delete d; ");
  EXPECT_EQ(Plan(401), "");
}

TEST_F(ReclaimPlanTest, ChangesThatNoBackupHasAreTheLastResort) {
  options_.cuts = {{.base = "", .bytes = 5'000, .drops_unsaved_changes = true}};
  EXPECT_EQ(Plan(100), "delete a; ");
  EXPECT_EQ(Plan(601), "cut ; ");
}

}  // namespace
}  // namespace warden::backup
