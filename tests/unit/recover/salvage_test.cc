// When a damaged member's files become a candidate, and what the guard makes of the result.
#include "exporter/salvage/salvage.h"

#include <gtest/gtest.h>

#include <random>

#include "exporter/recover/later_writes.h"
#include "exporter/recover/salvage_notes.h"
#include "tests/unit/recover/world.h"

namespace warden::recover {
namespace {

// Begins with one member that has 100 writes, a destroyed database and no base.
class SalvageChoiceTest : public ::testing::Test {
 protected:
  std::string Choose(const DecisionOptions& options = {}) {
    outcome_ = Recover(world_, Observe(world_), options);
    return outcome_.proposal.strategy;
  }
  std::vector<Loss> Losses() const { return FindLosses(outcome_.survey, outcome_.decision.kept); }
  const SalvageAttempts& attempts() const { return outcome_.survey.members[0].salvage; }

  const Writes all_ = Continue({}, 1, 100);
  World world_{.members = {{.log = all_, .damage = Damage::kDatabaseDamaged}}};
  Outcome outcome_;
};

TEST_F(SalvageChoiceTest, ACompleteSalvageBeatsAnOlderBackupAndLosesNothing) {
  world_.members[0].salvageable = 100;
  world_.states = {{First(all_, 5)}};
  EXPECT_EQ(Choose(), "rebuild");
  EXPECT_TRUE(Losses().empty());
  EXPECT_FALSE(LeavesDataBehind(outcome_.survey, outcome_.decision));
}

TEST_F(SalvageChoiceTest, AQuorumOrAnEqualIntactMemberNeedsNoSalvage) {
  world_.members[0].salvageable = 100;
  world_.members.insert(world_.members.end(), {{all_}, {all_}});
  EXPECT_EQ(Choose({.has_base = true, .allows_partial = true}), "replace");
  EXPECT_FALSE(attempts().applied);

  world_.members[2].damage = Damage::kErased;
  EXPECT_EQ(Choose(), "rebuild");
  EXPECT_FALSE(attempts().applied);

  world_.members[1].log = First(all_, 90);
  EXPECT_EQ(Choose(), "rebuild");
  EXPECT_EQ(outcome_.decision.source, 0U);
}

TEST_F(SalvageChoiceTest, ANamedStateIsNeverRolledForward) {
  world_.members[0].salvageable = 100;
  EXPECT_EQ(Choose({.has_restore_source = true}), "restore");
  EXPECT_FALSE(attempts().applied);
}

TEST_F(SalvageChoiceTest, WritesAfterABadRecordNeedAChoiceUnlessTheArchiveHasThem) {
  world_.members[0].salvageable = 90;
  EXPECT_EQ(Choose(), "none");
  EXPECT_EQ(Choose({.from_member = "a"}), "rebuild");
  EXPECT_TRUE(Losses().at(0).needs_choice);

  world_.states = {{all_, true}};
  EXPECT_EQ(Choose(), "restore");
}

TEST_F(SalvageChoiceTest, AWalThatEndsWithTheArchiveIsNoLoss) {
  world_.states = {{all_, true}};
  Choose();
  outcome_.decision.kept.later_writes[0] = 0;
  EXPECT_TRUE(Losses().empty());
  outcome_.decision.kept.later_writes[0] = 2;
  EXPECT_TRUE(Losses().at(0).needs_choice);
}

TEST_F(SalvageChoiceTest, PartialDataNeedsTheFlagAndYieldsToVerifiedData) {
  EXPECT_EQ(Choose({.from_member = "a"}), "none");
  EXPECT_TRUE(outcome_.proposal.blockers.at(0).Is(salvage::kNoBase));
  EXPECT_EQ(Choose({.allows_partial = true}), "rebuild");
  EXPECT_TRUE(Losses().at(0).is_certain);
  EXPECT_TRUE(LeavesDataBehind(outcome_.survey, outcome_.decision));

  world_.states = {{First(all_, 5)}};
  Choose({.allows_partial = true});
  EXPECT_FALSE(attempts().partial_report);
  EXPECT_EQ(Choose({.from_member = "a", .allows_partial = true}), "rebuild");
  EXPECT_EQ(std::ranges::count(Losses(), "backup B0", &Loss::copy), 1);
}

TEST_F(SalvageChoiceTest, WithoutAWalTheRemedyIsASnapshotOrAFreshStart) {
  ClusterSurvey survey = Observe(world_);
  HostFacts& host_facts = survey.members[0].host_facts.value();
  host_facts.data_dir = "/data";
  host_facts.data = {.state = DataState::kLost, .age = Seconds(1)};
  const std::string refusal = Recover(world_, survey).proposal.blockers.at(0).message();
  EXPECT_EQ(refusal.find("--base"), std::string::npos);
  EXPECT_NE(refusal.find("/data/member"), std::string::npos);
}

TEST_F(SalvageChoiceTest, NoMemberIsReplacedWhileTheOthersDisagree) {
  world_.members.insert(world_.members.end(), {{all_}, {all_}});
  ClusterSurvey survey = Observe(world_);
  survey.hashes.emplace();
  EXPECT_TRUE(Recover(world_, survey).proposal.changes());
  survey.hashes->is_disputed = true;
  const Proposal proposal = Recover(world_, survey).proposal;
  EXPECT_FALSE(proposal.changes());
  EXPECT_FALSE(proposal.blockers.empty());
}

TEST(LaterWriteCounter, IsExactForDistinctValuesAndNeverTooLowForRepeatedOnes) {
  for (std::uint32_t seed = 1; seed <= 500; ++seed) {
    std::mt19937 random(seed);
    const bool repeats = seed % 2 == 0;
    std::vector<std::uint32_t> puts(30);
    for (std::uint32_t& put : puts)
      put = static_cast<std::uint32_t>(repeats ? random() % 2 : random());
    const auto missing = static_cast<std::int64_t>(random() % 10);

    LaterWriteCounter counter({.digests = {puts.end() - missing - 8, puts.end() - missing}});
    EXPECT_FALSE(counter.count());
    for (const std::uint32_t put : puts) counter.AddWrite({put});
    EXPECT_GE(counter.count(), missing) << seed;
    EXPECT_TRUE(repeats || counter.count() == missing) << seed;
  }
}

}  // namespace
}  // namespace warden::recover
