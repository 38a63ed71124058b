// Which clusters may follow which in one catalogue.
#include "exporter/backup/lineage.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "exporter/backup/preflight.h"
#include "tests/unit/backup/backups.h"
#include "tests/unit/backup/worker_fixture.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/memory_files.h"

namespace warden::backup {
namespace {

RestoredCluster From(std::uint64_t from, std::uint64_t cluster_id, std::int64_t revision = 0) {
  return {.cluster_id = cluster_id, .from = from, .revision = revision, .plan_id = "p", .at = {}};
}

TEST(Lineage, RelatesWhatWasRestoredFromEachOther) {
  // 2 and 3 were made from 1, 4 from 3; 6 from 5.
  const Lineage lineage({From(1, 2), From(3, 4), From(1, 3), From(5, 6)});
  for (const std::uint64_t one : {1, 2, 3, 4}) {
    for (const std::uint64_t other : {1, 2, 3, 4}) EXPECT_TRUE(lineage.AreRelated(one, other));
    for (const std::uint64_t other : {0, 5, 6, 7}) EXPECT_FALSE(lineage.AreRelated(one, other));
  }
  EXPECT_TRUE(lineage.AreRelated(6, 5));
  EXPECT_TRUE(Lineage().AreRelated(7, 7));
}

TEST(Lineage, RefusesAForeignClusterAndSaysWhatToDo) {
  const Lineage lineage({From(1, 2, 1'000)});
  EXPECT_TRUE(lineage.CheckFollows(1, 2, 1'000).ok());
  EXPECT_TRUE(lineage.CheckFollows(2, 1, 5).ok()) << "the restore was taken back";
  const Status foreign = lineage.CheckFollows(1, 0xab, 1'000);
  EXPECT_EQ(foreign.code(), Code::kFailedPrecondition);
  EXPECT_TRUE(testing::HasParts(foreign.cause(), {" ab", " 1"}));
  EXPECT_NE(foreign.message().find("`etcd-warden backup adopt --cluster-id ab`"),
            std::string::npos);
  // Set up anew with the URLs and the token of the restored one.
  const Status twin = lineage.CheckFollows(1, 2, 999);
  EXPECT_EQ(twin.code(), Code::kFailedPrecondition);
  EXPECT_TRUE(testing::HasParts(twin.message(), {"999", "1000"}));
}

class LineageFile : public ::testing::Test {
 protected:
  LineageFile() { EXPECT_TRUE(files_.MakeDirectories(kDirectory).ok()); }
  std::vector<RestoredCluster> Load() { return Lineage::Load(files_, kDirectory)->restores(); }
  testing::MemoryFiles files_;
};

TEST_F(LineageFile, KeepsTheLatest) {
  EXPECT_TRUE(Load().empty());
  const RestoredCluster first{1, 2, 3, "20261123T101500042Z-3fa9c1d2", WallTime(Seconds(5))};
  ASSERT_TRUE(AddRestored(files_, kDirectory, first).ok());
  EXPECT_EQ(Load(), std::vector{first});
  ASSERT_TRUE(AddRestored(files_, kDirectory, From(2, 1, 7)).ok());
  EXPECT_EQ(Load(), std::vector{From(2, 1, 7)}) << "the same restore, made again";
  for (std::uint64_t id = 10; id < 10 + kRestoresMax; ++id) {
    ASSERT_TRUE(AddRestored(files_, kDirectory, From(2, id)).ok());
  }
  EXPECT_EQ(Load().size(), kRestoresMax);
  EXPECT_EQ(Load().back().cluster_id, 10U);
  EXPECT_TRUE(ListBackups(files_, kDirectory)->strangers.empty());
}

TEST_F(LineageFile, IsWrittenAnewWhereItMakesNoSense) {
  for (const char* text : {"no JSON", "{}", R"({"restores": [7]})", R"({"restores": [{}]})"}) {
    ASSERT_TRUE(WriteAtomically(files_, kDirectory / kRestoresName, text).ok());
    EXPECT_EQ(Lineage::Load(files_, kDirectory).status().code(), Code::kDataLoss) << text;
    ASSERT_TRUE(AddRestored(files_, kDirectory, From(1, 2)).ok());
    EXPECT_EQ(Load(), std::vector{From(1, 2)});
  }
}

TEST_F(LineageFile, AnOldClusterFollowsOnlyAfterAnUndoOrAnAdoption) {
  constexpr std::uint64_t kRebuilt = testing::kForeignClusterId;
  ASSERT_TRUE(AddRestored(files_, kDirectory, From(testing::kClusterId, kRebuilt)).ok());
  Manifest newest;
  newest.cluster_id = kRebuilt;
  newest.members = testing::MakeList(1);
  testing::FakeCluster cluster;
  const Env env{.files = files_};
  snapshot::Context context{.env = env, .cluster = cluster};
  ExpectClusterOf(newest, kDirectory, context);
  const auto check = [&] { return snapshot::FindSources(context, env.After(Seconds(5))).status(); };
  EXPECT_TRUE(check().ok()) << "the rebuilt host has its old data again";

  etcd::ClusterView returned = testing::MakeView();
  testing::FailStatus(returned.endpoints[0]);
  cluster.SetView(returned);
  EXPECT_EQ(check().code(), Code::kFailedPrecondition);

  ASSERT_TRUE(AddRestored(files_, kDirectory, From(kRebuilt, testing::kClusterId)).ok());
  EXPECT_TRUE(check().ok());
}

class RestoredWorker : public WorkerTest {
 protected:
  void AnswerAs(std::uint64_t cluster_id, std::int64_t revision) {
    etcd::ClusterView view = testing::MakeView();
    for (etcd::EndpointView& endpoint : view.endpoints) {
      endpoint.status.value->cluster_id = cluster_id;
      endpoint.status.value->revision = revision;
    }
    cluster_.SetView(view);
  }
};

TEST_F(RestoredWorker, GoesOnWithAClusterThatWasRestored) {
  Start();
  ASSERT_EQ(Await(Request()).state, JobState::kSucceeded);
  AnswerAs(testing::kForeignClusterId, 100);
  Job job = Await(Request(AlertTrigger("f2")));
  EXPECT_EQ(job.state, JobState::kFailed);
  EXPECT_NE(job.error.find("backup adopt"), std::string::npos) << job.error;
  EXPECT_EQ(Await(Request(AlertTrigger("again"))).state, JobState::kFailed);
  EXPECT_EQ(cluster_.asked().size(), 2U) << "one backup, and one search for a restore record";
  // The worker runs on, and its revision is below that of the newest backup.
  ASSERT_TRUE(
      AddRestored(disk_, kDirectory, From(testing::kClusterId, testing::kForeignClusterId, 100))
          .ok());
  clock_.Advance(Seconds(1));  // the newest backup is known by its time
  job = Await(Request(AlertTrigger("f3")));
  ASSERT_EQ(job.state, JobState::kSucceeded) << job.error;
  const std::vector<Manifest> backups = worker_->List()->backups;
  ASSERT_EQ(backups.size(), 2U);
  EXPECT_EQ(backups[0].cluster_id, testing::kForeignClusterId);
  EXPECT_EQ(backups[1].cluster_id, testing::kClusterId);
  const auto notes_with = [&](const std::string& text) {
    return std::ranges::count_if(backups[0].notes, [&](const std::string& note) {
      return note.find(text) != std::string::npos;
    });
  };
  EXPECT_EQ(notes_with(FormatId(testing::kForeignClusterId)), 1);
  EXPECT_EQ(notes_with(" 100"), 0) << "the lower revision is no flaw";
  clock_.Advance(Seconds(1));
  job = Await(Request(AlertTrigger("f4")));
  ASSERT_EQ(job.state, JobState::kSucceeded) << job.error;
  EXPECT_TRUE(job.notes.empty()) << "it is said once";
}

// Two of three members are not restored yet.
TEST_F(RestoredWorker, NeedsNoMajorityOfARestoredCluster) {
  Start();
  ASSERT_EQ(Await(Request()).state, JobState::kSucceeded);
  ASSERT_TRUE(
      AddRestored(disk_, kDirectory, From(testing::kClusterId, testing::kForeignClusterId)).ok());
  etcd::ClusterView view = testing::MakeView();
  testing::FailStatus(view.endpoints[0]);
  testing::FailStatus(view.endpoints[1]);
  view.endpoints[2].status.value->cluster_id = testing::kForeignClusterId;
  cluster_.SetView(view);
  const Job job = Await(Request(AlertTrigger("f2")));
  EXPECT_EQ(job.state, JobState::kSucceeded) << job.error;
}

}  // namespace
}  // namespace warden::backup
