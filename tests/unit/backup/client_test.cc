#include "exporter/backup/client.h"

#include <gtest/gtest.h>

#include "tests/unit/backup/worker_fixture.h"
#include "tests/unit/support/recorded_progress.h"

namespace warden::backup {
namespace {

// The client has its own cluster, so `asked` shows which process took the backup.
class ClientTest : public WorkerTest {
 protected:
  ClientTest() { options_.settings.config.directory = kDirectory; }

  Result<Job> RunClient() {
    return RunJob({.trigger = {.kind = TriggerKind::kManual}}, options_, context_, progress_);
  }
  // Holds the catalogue and never looks for requests.
  void OpenStuckWorker() { worker_ = *Worker::Open("prod", kDirectory, settings_, context_); }

  FakeCluster own_cluster_;
  testing::RecordedProgress progress_;
  const WorkerContext context_{
      {files_, clock_, log_}, instruments_, Milliseconds(0), Milliseconds(5)};
  ClientOptions options_{.cluster_name = "prod",
                         .settings = {.cluster = Borrow(own_cluster_)},
                         .poll = Milliseconds(1)};
};

TEST_F(ClientTest, TakesTheBackupItselfWithoutADaemon) {
  const Result<Job> job = RunClient();
  ASSERT_TRUE(job.ok()) << job.status().message();
  EXPECT_EQ(own_cluster_.asked().size(), 1U);
  EXPECT_EQ(Backups(), 1U);
}

TEST_F(ClientTest, LeavesTheBackupToARunningDaemon) {
  Start();
  const Result<Job> job = RunClient();
  ASSERT_TRUE(job.ok()) << job.status().message();
  EXPECT_TRUE(own_cluster_.asked().empty());
  EXPECT_EQ(cluster_.asked().size(), 1U);
  EXPECT_EQ(Backups(), 1U);
}

TEST_F(ClientTest, TakesOverIfTheDaemonEnds) {
  OpenStuckWorker();
  options_.restart_timeout = {};
  const std::jthread end_daemon([this] {
    while (disk_.List(kDirectory / kRequestsName)->empty()) std::this_thread::yield();
    worker_.reset();
  });
  const Result<Job> job = RunClient();
  ASSERT_TRUE(job.ok()) << job.status().message();
  EXPECT_EQ(own_cluster_.asked().size(), 1U);
}

TEST_F(ClientTest, WithdrawsARequestThatIsNotAccepted) {
  OpenStuckWorker();
  options_.restart_timeout = options_.accept_timeout = {};
  EXPECT_EQ(RunClient().status().code(), Code::kUnavailable);
  EXPECT_TRUE(disk_.List(kDirectory / kRequestsName)->empty());
  options_.timeout = {};
  EXPECT_EQ(RunClient().status().code(), Code::kDeadlineExceeded);
  EXPECT_TRUE(disk_.List(kDirectory / kRequestsName)->empty());
}

}  // namespace
}  // namespace warden::backup
