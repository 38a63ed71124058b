// Which backup a drill is of: a rota that comes round to every kind.
#include "exporter/drill/choice.h"

#include <gtest/gtest.h>

#include <map>

#include "tests/unit/backup/backups.h"
#include "tests/unit/support/has_parts.h"

namespace warden::drill {
namespace {

backup::Brief Backup(int n, int level = 2, const std::string& quarantined = "") {
  backup::Brief brief;
  brief.id = backup::IdOfBackup(n);
  brief.verification_level = level;
  brief.quarantined = quarantined;
  return brief;
}

// Goes through that many scheduled drills, each with its receipt; "3" is backup 3 of the catalogue,
// "s3/3" the copy.
class Rota {
 public:
  std::string Next(const std::vector<backup::Brief>& backups,
                   const std::vector<DestinationCopies>& destinations = {}) {
    const auto chosen = ChooseForSchedule(backups, receipts_, destinations, backup::kNow);
    if (!chosen.ok()) return chosen.error().message();
    receipts_.insert(receipts_.begin(), DrillReceipt{.id = {},
                                                     .cluster = {},
                                                     .backup_id = chosen->backup.id,
                                                     .destination = chosen->destination,
                                                     .choice = chosen->choice,
                                                     .turn = chosen->turn});
    if (receipts_.size() > kDrillReceiptsKept) receipts_.pop_back();
    for (int n = 1; n < 10; ++n) {
      if (chosen->backup.id != backup::IdOfBackup(n)) continue;
      return (chosen->destination.empty() ? "" : chosen->destination + "/") + std::to_string(n);
    }
    return "?";
  }
  std::vector<std::string> Next(int count, const std::vector<backup::Brief>& backups,
                                const std::vector<DestinationCopies>& destinations = {}) {
    std::vector<std::string> drilled;
    for (int i = 0; i < count; ++i) drilled.push_back(Next(backups, destinations));
    return drilled;
  }
  void AddByHand(int n) {
    receipts_.insert(receipts_.begin(),
                     DrillReceipt{.id = {}, .cluster = {}, .backup_id = backup::IdOfBackup(n)});
  }

 private:
  std::vector<DrillReceipt> receipts_;
};

using Drilled = std::vector<std::string>;

TEST(DrillChoice, ComesRoundToEverything) {
  const std::vector<backup::Brief> backups = {Backup(4), Backup(3), Backup(2), Backup(1)};
  const std::vector<DestinationCopies> destinations = {
      {.destination = "s3", .copies = {Backup(3), Backup(2)}},
      {.destination = "nas", .copies = {Backup(2)}}};
  Rota rota;
  EXPECT_EQ(rota.Next(20, backups, destinations), (Drilled{"4", "s3/3",  "4", "1",  //
                                                           "4", "nas/2", "4", "2",  //
                                                           "4", "s3/3",  "4", "3",  //
                                                           "4", "nas/2", "4", "1",  //
                                                           "4", "s3/3",  "4", "2"}));
}

TEST(DrillChoice, StaysWithTheNewestWhereThereIsNothingElse) {
  Rota rota;
  EXPECT_EQ(rota.Next(5, {Backup(1)}), (Drilled{"1", "1", "1", "1", "1"}));
  EXPECT_EQ(rota.Next(4, {Backup(2), Backup(1)}, {{.destination = "s3", .copies = {}}}),
            (Drilled{"2", "2", "1", "2"}));
}

TEST(DrillChoice, TakesOnlyWhatIsVerified) {
  const std::vector<backup::Brief> backups = {Backup(5, 1), Backup(4, 3, "mismatch"), Backup(3),
                                              Backup(2, 1), Backup(1)};
  Rota rota;
  EXPECT_EQ(rota.Next(8, backups,
                      {{.destination = "s3", .copies = {Backup(4, 3, "damaged"), Backup(2)}}}),
            (Drilled{"3", "s3/2", "3", "1", "3", "s3/2", "3", "1"}));
  EXPECT_EQ(ChooseForSchedule({Backup(5, 1)}, {}, {}, backup::kNow).status().code(),
            Code::kNotFound);
}

TEST(DrillChoice, TakesACopyWhereTheCatalogueHasNone) {
  Rota rota;
  EXPECT_EQ(rota.Next(2, {}, {{.destination = "s3", .copies = {Backup(2)}}}),
            (Drilled{"s3/2", "s3/2"}));
}

TEST(DrillChoice, CountsWhatWasDrilledByHandButNotAsATurn) {
  const std::vector<backup::Brief> backups = {Backup(3), Backup(2), Backup(1)};
  Rota rota;
  rota.AddByHand(1);
  EXPECT_EQ(rota.Next(3, backups), (Drilled{"3", "3", "3"}));
  rota.AddByHand(3);
  EXPECT_EQ(rota.Next(backups), "2") << "the fourth turn, and backup 1 had its drill";
}

TEST(DrillChoice, GoesOnForEverThoughReceiptsDoNot) {
  const std::vector<backup::Brief> backups = {Backup(2), Backup(1)};
  Rota rota;
  std::map<std::string, int> counts;
  for (int i = 0; i < 400; ++i) ++counts[rota.Next(backups)];
  EXPECT_EQ(counts, (std::map<std::string, int>{{"1", 100}, {"2", 300}}));
}

TEST(DrillChoice, FindsWhatIsNamed) {
  const std::vector<backup::Brief> backups = {Backup(3, 1), Backup(2), Backup(1, 2, "damaged")};
  EXPECT_EQ(ChooseNamed(backups, "latest", backup::kNow)->backup.id, backup::IdOfBackup(2));
  EXPECT_EQ(ChooseNamed(backups, "latest", backup::kNow)->choice, DrillChoice::kNewest);
  // Whoever names it knows what it is.
  for (const int n : {1, 3}) {
    const auto chosen = ChooseNamed(backups, backup::IdOfBackup(n), backup::kNow);
    ASSERT_TRUE(chosen.ok());
    EXPECT_EQ(chosen->choice, DrillChoice::kNamed);
    EXPECT_EQ(chosen->turn, -1);
  }
  EXPECT_EQ(ChooseNamed(backups, backup::IdOfBackup(9), backup::kNow).status().code(),
            Code::kNotFound);
  const DestinationCopies copies = {.destination = "s3", .copies = backups};
  EXPECT_EQ(ChooseNamedCopy(copies, "latest", backup::kNow)->destination, "s3");
  EXPECT_TRUE(testing::HasParts(
      ChooseNamedCopy(copies, backup::IdOfBackup(9), backup::kNow).status().message(),
      {backup::IdOfBackup(9), "`etcd-warden backup rebuild --destination s3`"}));
}

// Otherwise drills would rehearse another backup than a restore of "latest" uses.
TEST(DrillChoice, PassesOverABackupThatIsDatedInTheFuture) {
  std::vector<backup::Brief> backups = {Backup(2), Backup(1)};
  backups.front().created = backup::kNow + std::chrono::hours(24 * 365);
  EXPECT_EQ(ChooseNamed(backups, "latest", backup::kNow)->backup.id, backup::IdOfBackup(1));
  EXPECT_EQ(Rota().Next(4, backups), (std::vector<std::string>{"1", "1", "1", "2"}));
}

TEST(DrillChoice, LeavesOutCopiesThatCannotBeRead) {
  config::DestinationConfig destination;
  EXPECT_TRUE(CanDrillFrom(destination));
  destination.put_only = true;
  EXPECT_FALSE(CanDrillFrom(destination));
  config::DrillConfig drill;
  backup::Brief copy = Backup(1);
  EXPECT_FALSE(CanOpen(copy, drill)) << "it is no copy";
  copy.stored_bytes = 1;
  EXPECT_TRUE(CanOpen(copy, drill));
  copy.is_encrypted = true;
  EXPECT_FALSE(CanOpen(copy, drill));
  drill.age_identity_file = "identity";
  EXPECT_TRUE(CanOpen(copy, drill));
}

}  // namespace
}  // namespace warden::drill
