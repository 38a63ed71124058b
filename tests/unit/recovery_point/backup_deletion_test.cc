// Tests that `backup delete` protects the last backup that can be restored.
#include "exporter/recovery_point/backup_deletion.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/recovery_point/backup_directory_fixture.h"

namespace warden::recovery_point {
namespace {

class LastBackupTest : public BackupDirectoryFixture {
 protected:
  using Checks = std::vector<std::string>;

  // A null destination means the backup directory.
  Checks ListFailedChecks(const std::string& id, const config::DestinationConfig* destination) {
    const Result<DeletionPlan> plan = PlanBackupDeletion({.cluster = cluster_,
                                                          .name = id,
                                                          .destination = destination,
                                                          .ignored = {},
                                                          .timeout = Seconds(60)},
                                                         MakeContext());
    if (!plan.ok()) return {plan.status().message()};
    Checks checks;
    for (const FailedCheck& each : plan->failed_checks) checks.push_back(each.check);
    EXPECT_EQ(plan->refusal.ok(), checks.empty());
    return checks;
  }

  void StoreQuarantined(int number) { Store(number, 2, "its hash differs from the quorum's"); }
};

TEST_F(LastBackupTest, AQuarantinedBackupIsNoSubstituteForTheLastGoodOne) {
  Configure(false);
  const std::string good = Store(1).id;
  StoreQuarantined(2);
  EXPECT_EQ(ListFailedChecks(good, nullptr), Checks{kCheckLastBackup});

  Store(3);
  EXPECT_EQ(ListFailedChecks(good, nullptr), Checks{});
}

TEST_F(LastBackupTest, AQuarantinedBackupIsNoSubstituteForTheLastGoodCopy) {
  const std::string good = Send(1).id;
  const config::DestinationConfig* destination = &cluster_.backup->destinations.front();
  StoreQuarantined(2);
  EXPECT_EQ(ListFailedChecks(good, destination), Checks{kCheckLastBackup});

  Store(3);
  EXPECT_EQ(ListFailedChecks(good, destination), Checks{});
}

}  // namespace
}  // namespace warden::recovery_point
