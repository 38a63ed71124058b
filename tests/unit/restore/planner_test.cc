// Tests plans that are made from a real backup directory, and the references of `restore check`.
#include "exporter/restore/planner.h"

#include <gtest/gtest.h>

#include "exporter/restore/check/reference.h"
#include "exporter/restore/run/snapshot_source.h"
#include "tests/unit/recovery_point/backup_directory_fixture.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/no_resolver.h"
#include "tests/unit/support/tcp_port.h"

namespace warden::restore {
namespace {

class PlannerTest : public recovery_point::BackupDirectoryFixture {
 protected:
  Result<Plan> PlanFrom(const std::string& source, const std::string& destination = "",
                        const recovery_point::RecoveryTarget& target = {}) {
    PlanOptions options{
        .source = {
            .source = source, .target = target, .cluster = &cluster_, .destination = destination}};
    options.cluster.initial_cluster = "m1=" + peer_.endpoint().url;
    options.cluster.data_dirs.usual = dir_ / "data";
    return CreatePlan(options, Recovery());
  }
  // The risks about the choice of the backup, one line each.
  std::string RisksOf(const std::string& source, const std::string& destination = "") {
    const auto plan = PlanFrom(source, destination);
    EXPECT_TRUE(plan.ok()) << plan.status().message();
    std::string risks;
    if (!plan.ok()) return risks;
    for (const Finding& remark : plan->remarks) {
      if (remark.severity == Severity::kWarning && remark.subject == "backup")
        risks += remark.found + "\n";
    }
    return risks;
  }

  const testing::TcpPort peer_{testing::TcpPort::Kind::kHangs};
};

TEST_F(PlannerTest, APlanWarnsOfANewerBackupThatIsDamaged) {
  Store(1);
  const backup::Manifest newest = Store(2);
  ASSERT_TRUE(Copy().ok());
  EXPECT_EQ(RisksOf("latest"), "");
  const std::string remedy = "backup fetch " + newest.id;
  const auto expect_risk = [&](const std::string& reason) {
    const std::string risks = RisksOf("latest");
    EXPECT_TRUE(testing::HasParts(risks, {newest.id, reason}));
    EXPECT_NE(risks.find(remedy), std::string::npos) << risks;
  };
  Truncate(newest);
  expect_risk(" 100 ");
  std::filesystem::remove(source_.directory / newest.file);
  expect_risk(newest.file);
  dir_.Write("backups/" + backup::ManifestName(newest.id), "{");
  expect_risk("");
  Configure(false);
  EXPECT_EQ(RisksOf("latest").find(remedy), std::string::npos);
}

TEST_F(PlannerTest, APlanWarnsOfANewerBackupInQuarantine) {
  Store(1);
  const backup::Manifest newest = Store(2, 2, "a drill failed");
  EXPECT_TRUE(testing::HasParts(RisksOf("latest"), {newest.id, "a drill failed"}));
}

TEST_F(PlannerTest, APlanWarnsOfANewerCopyThatWasNotUsed) {
  Store(1);
  const backup::Manifest newest = Store(2);
  ASSERT_TRUE(Copy().ok());
  dir_.Write("far/" + backup::ManifestName(newest.id), "{");
  RemoveLocal(newest);
  const std::string risks = RisksOf("latest", "far");
  EXPECT_TRUE(testing::HasParts(risks, {newest.id}));
}

TEST_F(PlannerTest, ErrorsAboutADamagedBackupNameTheCopyOnlyIfThereCanBeOne) {
  const backup::Manifest backup = Store(1);
  const std::string remedy = "backup fetch " + backup.id;
  const auto damage = [&](int how) {
    if (how == 0) Truncate(backup);
    if (how == 1) std::filesystem::remove(source_.directory / backup.file);
    if (how == 2) dir_.Write("backups/" + backup::ManifestName(backup.id), "{");
  };
  for (int how = 0; how < 3; ++how) {
    damage(how);
    for (const bool has_destination : {true, false}) {
      Configure(has_destination);
      const std::string error = PlanFrom(backup.id).status().message();
      EXPECT_EQ(error.find(remedy) != std::string::npos, has_destination) << error;
      EXPECT_NE(error.find("`etcd-warden backup list`"), std::string::npos) << error;
    }
  }
}

TEST_F(PlannerTest, ErrorsNameTheRightFlagAndOnlyCopiesThatExist) {
  const backup::Manifest sent = Send(1);
  const std::string unknown = PlanFrom("latest", "nope").status().message();
  EXPECT_TRUE(testing::HasParts(unknown, {"--destination nope", "far"}));
  EXPECT_TRUE(PlanFrom(sent.id).ok());
  EXPECT_EQ(PlanFrom(backup::IdOfBackup(7)).status().code(), Code::kNotFound);
}

TEST_F(PlannerTest, RestoresAnEarlierRevisionButNotAnEmptyCluster) {
  Store(1);
  EXPECT_FALSE(PlanFrom("latest")->moment);
  EXPECT_EQ(PlanFrom("latest", "", {.revision = 3})->new_revision(), 3);
  EXPECT_EQ(PlanFrom("latest", "", {.revision = 1}).status().code(), Code::kInvalidArgument);
}

TEST_F(PlannerTest, WarnsFirstOfAMemberThatListens) {
  Store(1);
  Plan plan = *PlanFrom("latest");
  plan.snapshot.members.clear();
  testing::NoResolver resolver;
  ASSERT_TRUE(
      RemarkOnListeners(plan, {.files = posix_, .clock = clock_, .resolver = resolver}).ok());
  EXPECT_EQ(plan.remarks.front().severity, Severity::kWarning);
  EXPECT_TRUE(testing::HasParts(plan.remarks.front().found, {peer_.endpoint().url}));
}

TEST_F(PlannerTest, NeverWritesOverAnotherPlan) {
  Store(1);
  Plan first = *PlanFrom("latest");
  Plan second = *PlanFrom("latest");
  const Files::Path path = dir_ / "plan.json";
  ASSERT_TRUE(PublishPlan(posix_, first, path, clock_.Now()).ok());
  EXPECT_EQ(PublishPlan(posix_, second, path, clock_.Now()).code(), Code::kAlreadyExists);
  EXPECT_EQ(LoadPlan(posix_, path)->cluster.id, first.cluster.id);
}

TEST_F(PlannerTest, TheSnapshotIsHashedAgainUnlessThisProcessHasVerifiedIt) {
  const backup::Manifest stored = Store(1);
  Plan plan = *PlanFrom("latest");
  plan.snapshot.sha256 = std::string(plan.snapshot.sha256.size(), '0');  // reveals any hashing
  const auto open = [&](const Plan& of) {
    return *SnapshotSource::Open(posix_, PathOf(stored), of, {});
  };
  EXPECT_TRUE(open(plan)->CheckDigest().ok());
  EXPECT_EQ(open(*ParsePlan(DumpJson(ToJson(plan))))->CheckDigest().code(), Code::kDataLoss);

  const auto opened_earlier = open(plan);
  const auto modified = std::filesystem::last_write_time(PathOf(stored));
  std::filesystem::last_write_time(PathOf(stored), modified + Seconds(1));
  EXPECT_EQ(opened_earlier->CheckDigest().code(), Code::kDataLoss);
  EXPECT_EQ(open(plan)->CheckDigest().code(), Code::kDataLoss);
}

TEST_F(PlannerTest, AReferenceAcceptsOnlyTheSnapshotOfItsPlan) {
  const backup::Manifest other = Store(1);
  const backup::Manifest planned = Store(2);
  const std::string path = dir_ / "plan.json";
  ASSERT_TRUE(SavePlan(posix_, path, *PlanFrom("latest", "", {.revision = 3})).ok());
  EXPECT_EQ(LoadReference({}, Recovery()).status().code(), Code::kInvalidArgument);
  EXPECT_EQ(LoadReference({path, PathOf(other)}, Recovery()).status().code(),
            Code::kInvalidArgument);
  EXPECT_EQ(LoadReference({path, PathOf(planned)}, Recovery())->expected.revision, 3);
  EXPECT_EQ(LoadReference({"", PathOf(planned)}, Recovery())->expected.revision,
            testing::kDatabaseRevision);
}

}  // namespace
}  // namespace warden::restore
