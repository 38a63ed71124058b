#include "exporter/backup/save.h"

#include <gtest/gtest.h>

#include "exporter/backup/origins.h"
#include "tests/unit/backup/worker_fixture.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/recorded_progress.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::backup {
namespace {

// Uses the fake cluster of WorkerTest, and real files.
class SaveTest : public WorkerTest {
 protected:
  bool Exists(const std::string& name) const { return std::filesystem::exists(directory_ / name); }

  const testing::TempDir directory_;
  const Files::Path path_ = directory_ / "a.db";
  PosixFiles real_files_;
  testing::RecordedProgress progress_;
  const snapshot::Context context_{.env = {.files = real_files_, .clock = clock_, .log = log_},
                                   .cluster = cluster_};
  const Deadline deadline_{.at = clock_.Steady() + Seconds(60), .stop = {}};
};

TEST_F(SaveTest, StoresTheMemberListAndNeverReplacesAFile) {
  const SaveResult saved = SaveSnapshot({.path = path_}, context_, deadline_);
  ASSERT_TRUE(saved.status.ok()) << saved.status.message();
  EXPECT_EQ(std::filesystem::file_size(path_), saved.file->taken.stream.size_bytes);
  const auto origin = FindOrigin(real_files_, path_, saved.file->taken.stream.sha256);
  ASSERT_TRUE(origin.ok());
  EXPECT_EQ(origin->members, testing::MakeList(3));
  EXPECT_EQ(SaveSnapshot({.path = path_}, context_, deadline_).status.code(), Code::kAlreadyExists);
  EXPECT_EQ(cluster_.asked().size(), 1U);
}

TEST_F(SaveTest, KeepsTheSnapshotIfTheMemberListCannotBeStored) {
  directory_.Write(kOriginsDirectory, "not a directory");
  const SaveResult saved = SaveSnapshot({.path = path_}, context_, deadline_);
  ASSERT_TRUE(saved.status.ok()) << saved.status.message();
  EXPECT_FALSE(saved.file->has_member_list);
  EXPECT_TRUE(Exists("a.db"));
}

TEST_F(SaveTest, QuarantinesASnapshotThatTheVotersContradict) {
  SayHash(1);
  EXPECT_EQ(SaveSnapshot({.path = path_}, context_, deadline_).status.code(), Code::kDataLoss);
  EXPECT_TRUE(Exists("a.db.quarantined"));
  EXPECT_EQ(CheckSaveTarget(real_files_, {.path = path_}).code(), Code::kAlreadyExists);
  // A replacement would take kAlreadyExists for a good snapshot of an earlier run.
  EXPECT_EQ(SaveSnapshot({.path = path_}, context_, deadline_).status.code(), Code::kDataLoss);
  EXPECT_FALSE(Exists("a.db"));
}

TEST_F(SaveTest, OverwritesAFileOnlyByASnapshotThatIsNotContradicted) {
  const SaveOptions options{.path = path_, .overwrites = true};
  directory_.Write("a.db", "yesterday");
  const SaveResult saved = SaveSnapshot(options, context_, deadline_);
  ASSERT_TRUE(saved.status.ok()) << saved.status.message();
  EXPECT_EQ(std::filesystem::file_size(path_), saved.file->taken.stream.size_bytes);

  directory_.Write("a.db", "today");
  SayHash(1);
  EXPECT_EQ(SaveSnapshot(options, context_, deadline_).status.code(), Code::kDataLoss);
  EXPECT_EQ(*real_files_.ReadAll(path_, 100), "today");
  EXPECT_TRUE(CheckSaveTarget(real_files_, options).ok());
}

TEST_F(SaveTest, NeverOverwritesALink) {
  std::filesystem::create_symlink(directory_.Write("other.db", "other"), path_);
  const SaveResult saved = SaveSnapshot({.path = path_, .overwrites = true}, context_, deadline_);
  EXPECT_EQ(saved.status.code(), Code::kAlreadyExists);
  EXPECT_TRUE(std::filesystem::is_symlink(path_));
}

TEST_F(SaveTest, RemovesALeftoverOnlyUnderALock) {
  const std::string leftover = "a.db" + std::string(kPartialSuffix);
  directory_.Write(leftover, "half");
  ASSERT_TRUE(SaveSnapshot({.path = path_}, context_, deadline_).status.ok());
  EXPECT_TRUE(Exists(leftover));
  std::filesystem::remove(path_);
  ASSERT_TRUE(SaveSnapshot({.path = path_, .is_exclusive = true}, context_, deadline_).status.ok());
  EXPECT_FALSE(Exists(leftover));
}

TEST_F(SaveTest, SavesTheOtherMembersIfSomeFail) {
  etcd::ClusterView view = testing::MakeView();
  testing::FailStatus(view.endpoints[2]);
  cluster_.SetView(view);
  directory_.Write("a.m2.db", "older");
  const Result<SaveAllResult> all = SaveAllMembers({.path = path_}, context_, deadline_, progress_);
  ASSERT_TRUE(all.ok()) << all.status().message();
  EXPECT_FALSE(all->is_complete);
  EXPECT_TRUE(Exists("a.m1.db"));
  EXPECT_EQ(*real_files_.ReadAll(directory_ / "a.m2.db", 100), "older");
  EXPECT_TRUE(testing::HasParts(progress_.notes.at(0), {"a.m2.db"}));
  EXPECT_TRUE(testing::HasParts(all->unreachable.at(0), {"m3"}));
}

TEST_F(SaveTest, LeavesTimeForTheSnapshotsIfEachObservationWaitsToItsEnd) {
  const Deadline soon{.at = clock_.Steady() + Seconds(3), .stop = {}};
  std::vector<SteadyTime> ends;
  cluster_.OnObserve([&](const Deadline& deadline) {
    ends.push_back(deadline.at);
    return std::make_shared<testing::FinishedObservation>(testing::MakeView(), deadline.at);
  });
  ASSERT_TRUE(SaveAllMembers({.path = path_}, context_, soon, progress_).ok());
  // The first observation discovers the members, and the second ranks them.
  EXPECT_LT(ends.at(0), ends.at(1));
  EXPECT_LE(ends.at(1), soon.at - Seconds(1));
  cluster_.OnObserve(nullptr);
}

TEST_F(SaveTest, StreamsFromTheNextMemberOnlyBeforeTheFirstByte) {
  const Status broken(Code::kUnavailable, "connection lost");
  std::size_t written = 0;
  const auto write = [&](std::span<const std::byte> bytes) {
    written += bytes.size();
    return Status();
  };
  const std::string first = snapshot::FindSources(context_, deadline_)->front().endpoint.url;
  cluster_.SetScript(first, {.messages = {}, .end = broken});
  const Result<snapshot::Taken> taken = StreamSnapshot(write, context_, deadline_, progress_);
  ASSERT_TRUE(taken.ok()) << taken.status().message();
  EXPECT_NE(taken->source.endpoint.url, first);
  EXPECT_EQ(written, taken->stream.size_bytes);
  EXPECT_EQ(progress_.notes.size(), 1U);

  const auto refuse = [&](std::span<const std::byte> /*bytes*/) { return Status(broken); };
  const std::size_t asked = cluster_.asked().size();
  EXPECT_FALSE(StreamSnapshot(refuse, context_, deadline_, progress_).ok());
  EXPECT_EQ(cluster_.asked().size(), asked + 2) << "the third member must not be asked";
}

}  // namespace
}  // namespace warden::backup
