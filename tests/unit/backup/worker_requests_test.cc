// Jobs that the command line leaves in the directory of a daemon that runs.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/backup/worker_fixture.h"
#include "tests/unit/support/wait.h"

namespace warden::backup {
namespace {

const Files::Path kRequests = kDirectory / kRequestsName;

class RequestsTest : public WorkerTest {
 protected:
  std::string Drop(int n, const Order& order = {}) {
    const Job job{.id = IdOfBackup(n), .cluster = "prod", .order = order, .created = kNow};
    EXPECT_TRUE(JobStore::Open(disk_, kRequests)->Save(job).ok());
    return job.id;
  }
  Job AwaitRequest(const std::string& id) {
    testing::WaitWhile([&] { return !worker_->Find(id); });
    return Await(id);
  }
  std::size_t Lines(const std::string& text) const {
    const std::vector<std::string> lines = log_.lines();
    return static_cast<std::size_t>(std::ranges::count_if(
        lines, [&](const std::string& line) { return line.find(text) != std::string::npos; }));
  }
};

TEST_F(RequestsTest, AreCarriedOutOnce) {
  Start();
  const std::string id = Drop(1, {.backup_class = "audit", .hold = Seconds(60)});
  const Job job = AwaitRequest(id);
  EXPECT_EQ(job.state, JobState::kSucceeded) << job.error;
  EXPECT_EQ(job.trigger.kind, TriggerKind::kManual);
  const Manifest manifest = worker_->List()->backups.at(0);
  EXPECT_EQ(manifest.backup_class, "audit");
  EXPECT_EQ(manifest.holds.at(0).by, "manual");
  AwaitLooks(1);
  EXPECT_TRUE(disk_.List(kRequests)->empty());
  // Left there by a crash between the two files.
  worker_.reset();
  Drop(1);
  Start();
  AwaitLooks(3);
  EXPECT_TRUE(disk_.List(kRequests)->empty());
  EXPECT_EQ(worker_->History().size(), 1U);
  EXPECT_EQ(cluster_.asked().size(), 1U);
}

TEST_F(RequestsTest, WaitForTheNextStart) {
  ASSERT_TRUE(disk_.MakeDirectories(kDirectory).ok());
  const std::string id = Drop(1);
  Start();
  EXPECT_EQ(AwaitRequest(id).state, JobState::kSucceeded);
}

TEST_F(RequestsTest, ThatCannotBeReadAreToldOnceAndHoldNothingUp) {
  ASSERT_TRUE(disk_.MakeDirectories(kRequests).ok());
  ASSERT_TRUE(WriteAtomically(disk_, kRequests / (IdOfBackup(1) + ".json"), "{").ok());
  Start();
  AwaitLooks(20);
  EXPECT_EQ(Lines(IdOfBackup(1) + ".json"), 1U);
  EXPECT_EQ(AwaitRequest(Drop(2)).state, JobState::kSucceeded);
  AwaitLooks(20);
  EXPECT_LE(Lines(IdOfBackup(1) + ".json"), 4U)
      << "once more when the other request is begun, renamed and removed";
  EXPECT_TRUE(disk_.Stat(kRequests / (IdOfBackup(1) + ".json")).ok()) << "left alone";
}

TEST_F(RequestsTest, WaitWhileTheQueueIsFull) {
  Start();
  std::vector<std::string> reserved;
  for (std::size_t i = 0; i < kQueueMax; ++i) reserved.push_back(Reserve());
  const std::string id = Drop(1);
  AwaitLooks(20);
  EXPECT_FALSE(worker_->Find(id));
  EXPECT_EQ(Lines("level=error"), 1U);
  EXPECT_TRUE(worker_->Confirm(reserved[0]).ok());
  EXPECT_EQ(AwaitRequest(id).state, JobState::kSucceeded);
}

TEST_F(RequestsTest, ThatCannotBeRemovedAreCarriedOutOnceAllTheSame) {
  Start();
  FailWhere(FileOperation::kRemove, kRequests.string());
  const std::string id = Drop(1);
  EXPECT_EQ(AwaitRequest(id).state, JobState::kSucceeded);
  testing::WaitWhile([&] { return Lines("level=error") == 0; });
  EXPECT_TRUE(disk_.Stat(kRequests / (id + ".json")).ok());
  files_.FailNever();
  AwaitLooks(3);
  EXPECT_TRUE(disk_.List(kRequests)->empty());
  EXPECT_EQ(worker_->History().size(), 1U);
  EXPECT_EQ(Lines("level=error"), 1U);
}

TEST_F(RequestsTest, ADirectoryThatCannotBeReadIsToldOnce) {
  Start();
  std::atomic<int> looks = 0;
  files_.FailWhere([&](FileOperation operation, const Files::Path& path) {
    const bool look = operation == FileOperation::kList && path == kRequests;
    if (look) ++looks;
    return look;
  });
  testing::WaitWhile([&] { return looks < 10; });
  EXPECT_EQ(Lines("level=error"), 1U);
  files_.FailNever();
  EXPECT_EQ(AwaitRequest(Drop(1)).state, JobState::kSucceeded);
}

}  // namespace
}  // namespace warden::backup
