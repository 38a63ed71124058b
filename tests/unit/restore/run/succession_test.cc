// The catalogue of a backup learns which cluster is made of it.
#include "exporter/restore/run/succession.h"

#include "exporter/backup/catalogue.h"
#include "exporter/backup/changes.h"
#include "exporter/restore/planner.h"
#include "tests/unit/restore/run/planned.h"
#include "tests/unit/support/faulty_files.h"
#include "tests/unit/support/golden_text.h"
#include "tests/unit/support/has_parts.h"

namespace warden::restore {
namespace {

constexpr std::uint64_t kOldCluster = 0xcdf818194e3a8c32;

// A catalogue has the snapshot as well.
class Succession : public PlannedTest {
 protected:
  Succession() {
    backup::Manifest manifest;
    manifest.id = kId;
    manifest.cluster_id = kOldCluster;
    manifest.file = path_.filename();
    manifest.sha256 = plan_.snapshot.sha256;
    manifest.size_bytes = plan_.snapshot.size_bytes;
    Put(disk_, path_, *disk_.ReadAll(kSnapshotPath, 1 << 20));
    EXPECT_TRUE(backup::WriteManifest(disk_, path_.parent_path(), manifest).ok());
  }
  std::vector<backup::RestoredCluster> Known() {
    return backup::Lineage::Load(disk_, path_.parent_path())->restores();
  }
  void UseMembers(const std::string& members) {
    plan_ = *MakePlan(facts_, WishesFor(members), clock_.Now());
  }
  std::string Remark() { return RemarkOnBackups(disk_, plan_, path_, clock_.Now()).found; }

  const Files::Path path_ = "/catalogue/" + backup::SnapshotName(kId);
};

TEST_F(Succession, IsToldToTheCatalogueOfTheBackup) {
  EXPECT_TRUE(Remark().ends_with(" /catalogue"));
  EXPECT_EQ(Known(), (std::vector<backup::RestoredCluster>{{.cluster_id = plan_.cluster.id,
                                                            .from = kOldCluster,
                                                            .revision = plan_.new_revision(),
                                                            .plan_id = plan_.id,
                                                            .at = clock_.Now()}}));
}

TEST_F(Succession, APlanPinsItsBackupForAWeekOrReportsTheRisk) {
  plan_.snapshot.backup_id = kId;
  plan_.snapshot.file = path_;
  testing::FaultyFiles faulty(disk_, Code::kPermissionDenied);
  faulty.FailWhere([](testing::FileOperation, const Files::Path& path) {
    return path.filename() == backup::kChangesLockName;
  });
  Plan unpinned = plan_;
  ASSERT_TRUE(PublishPlan(faulty, unpinned, "/catalogue/first-plan", clock_.Now()).ok());
  EXPECT_EQ(unpinned.remarks.front().severity, Severity::kWarning);
  EXPECT_TRUE(testing::HasParts(unpinned.remarks.front().found, {"backup pin"}));

  ASSERT_TRUE(PublishPlan(disk_, plan_, "/catalogue/second-plan", clock_.Now()).ok());
  const backup::Manifest manifest = *backup::ReadManifest(disk_, path_.parent_path(), kId);
  EXPECT_TRUE(manifest.pinned(clock_.Now() + std::chrono::days(6)));
  EXPECT_FALSE(manifest.pinned(clock_.Now() + std::chrono::days(8)));
}

TEST_F(Succession, IsOfNoOtherSnapshot) {
  EXPECT_FALSE(TellCatalogue(disk_, plan_, kSnapshotPath, clock_.Now())->has_value());
  plan_.snapshot.sha256[0] ^= 1;
  EXPECT_FALSE(TellCatalogue(disk_, plan_, path_, clock_.Now())->has_value());
  EXPECT_NE(Remark().find("backup adopt PLAN.json"), std::string::npos);
  EXPECT_TRUE(Known().empty());
}

// It may be a copy for staging, whose backups must not mix with those of the old cluster.
TEST_F(Succession, IsNotAssumedAtOtherAddresses) {
  UseMembers("a=http://a.test:2380");
  EXPECT_FALSE(TellCatalogue(disk_, plan_, path_, clock_.Now())->has_value());
  testing::ExpectGoldenText("restore/other-addresses", Remark() + "\n");
  EXPECT_TRUE(Known().empty());
}

TEST_F(Succession, SaysWhyTheCatalogueCannotBeTold) {
  testing::FaultyFiles faulty(disk_, Code::kPermissionDenied);
  faulty.FailWhere([](testing::FileOperation, const Files::Path& path) {
    return path.string().find("restores.json") != std::string::npos;
  });
  EXPECT_TRUE(testing::HasParts(RemarkOnBackups(faulty, plan_, path_, clock_.Now()).found,
                                {"restores.json", "backup adopt"}));
}

TEST_F(Succession, IsInThePlanAndInTheReceipt) {
  const auto from_plan = ParseSuccessor(DumpJson(ToJson(plan_)));
  ASSERT_TRUE(from_plan.ok()) << from_plan.status().message();
  EXPECT_EQ(from_plan->cluster.cluster_id, plan_.cluster.id);
  EXPECT_EQ(from_plan->sha256, plan_.snapshot.sha256);

  plan_.snapshot.cluster_id = kOldCluster;
  AddOldData();
  const Result<Journal> journal = Run(disk_, Options());
  ASSERT_TRUE(journal.ok()) << journal.status().message();
  const auto from_receipt = ParseSuccessor(*disk_.ReadAll(JournalPath(*journal), 1 << 20));
  ASSERT_TRUE(from_receipt.ok()) << from_receipt.status().message();
  EXPECT_EQ(from_receipt->cluster.cluster_id, plan_.cluster.id);
  EXPECT_EQ(from_receipt->cluster.from, kOldCluster);
  EXPECT_EQ(from_receipt->cluster.revision, plan_.new_revision());
  EXPECT_EQ(from_receipt->cluster.plan_id, plan_.id);
  EXPECT_EQ(from_receipt->sha256, plan_.snapshot.sha256);

  ParsedJson before = ToJson(*journal);
  before.erase("cluster");
  EXPECT_EQ(ParseSuccessor(before.dump()).status().code(), Code::kInvalidArgument);
  EXPECT_EQ(ParseSuccessor("{}").status().code(), Code::kInvalidArgument);
}

TEST_F(Succession, AdoptsTheClusterOfAPlanOnlyIfItsSnapshotBelongsHere) {
  const auto adopt = [&](const AdoptOptions& options) {
    return AdoptCluster(disk_, path_.parent_path(), options, clock_.Now());
  };
  Plan foreign = plan_;
  foreign.snapshot.sha256 = std::string(64, '0');
  EXPECT_EQ(adopt({"plan.json", DumpJson(ToJson(foreign))}).status().code(),
            Code::kFailedPrecondition);
  EXPECT_EQ(adopt({.cluster_id = "new"}).status().code(), Code::kInvalidArgument);
  EXPECT_TRUE(Known().empty());
  EXPECT_EQ(*adopt({"plan.json", DumpJson(ToJson(plan_))}), plan_.cluster.id);
  EXPECT_EQ(*adopt({.cluster_id = "2a"}), 42U);
  ASSERT_EQ(Known().size(), 2U);
  for (const backup::RestoredCluster& each : Known()) EXPECT_EQ(each.from, kOldCluster);
}

}  // namespace
}  // namespace warden::restore
