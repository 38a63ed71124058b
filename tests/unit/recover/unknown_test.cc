// If a read or an RPC fails, the plan stays the same or says what is unknown.
#include <gtest/gtest.h>

#include "exporter/backup/changes.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/recover/direct_store.h"
#include "exporter/recover/inspection.h"
#include "exporter/upkeep/membership.h"
#include "tests/unit/backup/backups.h"
#include "tests/unit/recover/world.h"
#include "tests/unit/support/bolt_builder.h"
#include "tests/unit/support/fail_each.h"
#include "tests/unit/support/fake_cluster.h"
#include "tests/unit/support/golden_text.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/memory_files.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::recover {
namespace {

// The only member is stopped, and its files are read as an agent reads them.
class UnreadableHost : public ::testing::Test {
 protected:
  UnreadableHost() {
    datadir::NewCluster cluster;
    cluster.id = kCluster;
    cluster.members.resize(100);  // one WAL entry each, to reach the index of the database
    cluster.members.front().id = 1;
    testing::BoltBuckets buckets = testing::EtcdBuckets();
    buckets["members"].values.clear();
    Put(datadir::DatabaseIn(etcd_.data_dir), testing::BoltFile(buckets).bytes());
    Put(WalDirectoryOf(etcd_) / datadir::kWalFileName,
        datadir::WalBytes(cluster, cluster.members.front(), datadir::Target::k34));
  }
  void Put(const Files::Path& path, const std::string& text) {
    ASSERT_TRUE(files_.MakeDirectories(path.parent_path()).ok());
    ASSERT_TRUE(WriteAtomically(files_, path, text).ok());
  }
  Proposal Preview(Files& files) const {
    const Env env{.files = files};
    MemberDataReader reader(etcd_, env);
    ClusterSurvey survey{.members = {{.member = MemberOf(etcd_),
                                      .host_facts = InspectHost(etcd_, {}, reader, env)}}};
    IdentifyMembers(survey.members);
    return Propose(survey, Decide(survey, {}), {}, std::nullopt);
  }
  // A refusal that suggests `command` also counts as the same plan.
  void ExpectSameOrUnknown(const std::string& screen, const std::string& command = "") {
    const std::string expected = TextOf(Preview(files_));
    testing::ExpectGoldenText("recover/" + screen, expected + "\n");
    testing::FailEachRead(files_, [&](Files& files) {
      const Proposal proposal = Preview(files);
      const std::string text = TextOf(proposal);
      if (!command.empty() && testing::HasParts(text, {"FAULT", command})) {
        EXPECT_FALSE(proposal.changes()) << text;
        return;
      }
      EXPECT_TRUE(text == expected || text.find("Input/output error") != std::string::npos) << text;
    });
  }

  testing::MemoryFiles files_;
  const machine::InstalledEtcd etcd_{.name = "a", .data_dir = "/nonexistent/etcd"};
};

TEST_F(UnreadableHost, WithIntactData) {
  ExpectSameOrUnknown("intact-data");
}

TEST_F(UnreadableHost, WithADamagedDatabase) {
  Put(datadir::DatabaseIn(etcd_.data_dir), std::string(32768, 'x'));
  ExpectSameOrUnknown("damaged-database");
}

TEST_F(UnreadableHost, WithAMissingMount) {
  Put("/etc/fstab", "/dev/sdb /nonexistent ext4\n");
  ExpectSameOrUnknown("missing-mount", "`mount /nonexistent`");
}

TEST_F(UnreadableHost, WithADamagedRestoreJournal) {
  Put("/nonexistent/etcd.restore-20261123T101500000Z-0123abcd.json", "{");
  ExpectSameOrUnknown("damaged-journal");
}

// Only the newer of two backups shows that the cluster has lost writes.
TEST(UnreadableBackups, NeverHideALoss) {
  const testing::TempDir directory;
  PosixFiles disk;
  for (const int revision : {1, 50}) {
    backup::Manifest manifest =
        backup::MakeManifest(backup::IdOfBackup(revision), backup::SnapshotFile());
    manifest.cluster_id = kCluster;
    manifest.revision = revision;
    manifest.verification_level = 2;
    manifest.created += Seconds(revision);
    directory.Write(manifest.file, backup::SnapshotFile());
    ASSERT_TRUE(backup::WriteManifest(disk, directory.path(), manifest).ok());
  }
  Options options;
  options.cluster.backup.emplace().directory = directory.path();
  const World world{.members = {{.log = Continue({}, 1, 10), .works = true}}};
  testing::FailEachRead(disk, [&](Files& files) {
    const Env env{.files = files};
    ClusterSurvey survey = Observe(world);
    DirectBackupStore stored(options, env);
    stored.List(survey);
    stored.AddLoss(survey, kNow);
    const Outcome outcome = Recover(world, survey);
    const std::string text = TextOf(outcome.proposal);
    const auto is_reported = [&](const Loss& loss) {
      return text.find(loss.text) != std::string::npos;
    };
    EXPECT_TRUE(testing::HasParts(text, {"FAULT", "--from "}) ||
                std::ranges::any_of(FindLosses(survey, outcome.decision.kept), is_reported))
        << text;
  });
}

TEST(FailedRpc, NeverHidesAMemberWithAnotherHash) {
  constexpr int kCorrupt = 3;
  for (int failing = 0; failing <= 3; ++failing) {
    testing::FakeCluster cluster;
    for (int n = 1; n <= 3; ++n) {
      const etcd::Member member = testing::MakeMember(n);
      const etcd::KvHash hash{.member_id = member.id, .hash = n == kCorrupt ? 1U : 2U};
      if (n != failing) cluster.SetHash(member.client_urls.front(), {.value = hash});
    }
    const SystemClock clock;
    EXPECT_EQ(CompareHashes(cluster, clock, {}).failure.empty(), failing == 0) << failing;
    const upkeep::FoundFault replace = upkeep::JudgeHashes(
        {testing::MakeView(), testing::MakeList(3)}, testing::kMemberIds[kCorrupt],
        upkeep::CompareMemberHashes(cluster, clock, {}));
    EXPECT_EQ(replace.fault, failing == 0 ? upkeep::Fault::kDifferent : upkeep::Fault::kUnknown);
  }
}

TEST(FailedRpc, NeverImprovesThePlan) {
  const ModelMember healthy{.log = Continue({}, 1, 10), .works = true};
  const ModelMember erased{.damage = Damage::kErased};
  const ModelMember ahead{.log = Continue({}, 1, 20)};
  for (const ModelMember& third : {healthy, erased, ahead, ModelMember{healthy.log}}) {
    const World world{.members = {healthy, healthy, third}};
    const Proposal before = Recover(world, Observe(world, QueryEndpoints(world))).proposal;
    testing::FailEachRpc(QueryEndpoints(world), [&](const etcd::ClusterView& view) {
      const Proposal after = Recover(world, Observe(world, view)).proposal;
      EXPECT_EQ(after.strategy, before.strategy) << TextOf(after);
      const bool is_unverified =
          diagnosis::Diagnose({.view = view}).voters_working < (third.works ? 3 : 2);
      EXPECT_EQ(after.blockers.empty(), before.blockers.empty() && !is_unverified) << TextOf(after);
    });
  }
}

}  // namespace
}  // namespace warden::recover
