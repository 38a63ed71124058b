#include "exporter/backup/client.h"

#include <gtest/gtest.h>

#include "exporter/backup/preflight.h"
#include "tests/unit/backup/worker_fixture.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/recorded_progress.h"
#include "tests/unit/support/wait.h"

namespace warden::backup {
namespace {

// The client has its own cluster, so `asked` shows which process took the backup.
class ClientTest : public WorkerTest {
 protected:
  ClientTest() { options_.settings.config.directory = kDirectory; }

  Result<Job> RunClient() {
    return RunJob({.trigger = {.kind = TriggerKind::kManual}}, options_, context_, progress_);
  }
  // Locks the backup directory, and never polls for requests.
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
    testing::WaitWhile([&] { return disk_.List(kDirectory / kRequestsName)->empty(); });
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

// Lets a minute pass with each note.
struct SlowNotes final : ProgressSink {
  explicit SlowNotes(testing::FakeClock& fake) : clock(fake) {}
  void Step(const std::string& /*line*/) override {}
  void Note(const std::string& /*line*/) override { clock.Advance(Seconds(60)); }
  ByteProgress Measure(const std::string& /*task*/) override { return {}; }

  testing::FakeClock& clock;
};

TEST_F(ClientTest, ATimeoutInTheQueueAndThePreviewHaveTheCauseOfTheRunningJob) {
  etcd::ClusterView outage = testing::MakeView();
  for (etcd::EndpointView& endpoint : outage.endpoints) testing::FailStatus(endpoint);
  cluster_.SetView(outage);
  worker_ = *Worker::Open("prod", kDirectory, settings_,
                          {context_.env, instruments_, Seconds(3600), Milliseconds(5)});
  worker_->Start({});
  const std::string ahead = Request();
  testing::WaitWhile([&] { return !worker_->Find(ahead)->next_try; });
  const std::string cause = worker_->Find(ahead)->error;

  SlowNotes notes(clock_);
  options_.restart_timeout = Seconds(3600);
  options_.timeout = Seconds(90);  // ends after the notes about the queue and the failed attempt
  const auto job = RunJob({.trigger = {.kind = TriggerKind::kManual}}, options_, context_, notes);
  EXPECT_EQ(job.status().code(), Code::kDeadlineExceeded);
  EXPECT_TRUE(testing::HasParts(job.status().message(), {cause}));

  const auto preview = PreviewSources(cluster_, kDirectory, context_.env);
  ASSERT_FALSE(preview.ok());
  EXPECT_TRUE(testing::HasParts(cause, {preview.error().cause()}));
}

TEST_F(ClientTest, CanStopWaitingForADaemonThatCannotConnect) {
  etcd::ClusterView outage = testing::MakeView();
  for (etcd::EndpointView& endpoint : outage.endpoints) testing::FailStatus(endpoint);
  cluster_.SetView(outage);
  worker_ = *Worker::Open("prod", kDirectory, settings_,
                          {context_.env, instruments_, Seconds(3600), Milliseconds(5)});
  worker_->Start({});

  SlowNotes notes(clock_);
  options_.restart_timeout = Seconds(3600);
  options_.retry_timeout = Seconds(20);
  const auto job = RunJob({.trigger = {.kind = TriggerKind::kManual}}, options_, context_, notes);
  EXPECT_EQ(job.status().code(), Code::kUnavailable);
}

TEST_F(ClientTest, DiscoversTheMembersOnlyIfConfigured) {
  ASSERT_TRUE(RunClient().ok());
  EXPECT_TRUE(own_cluster_.discovered().empty());
  options_.settings.discovers = true;
  ASSERT_TRUE(RunClient().ok());
  EXPECT_EQ(own_cluster_.discovered().size(), 1U);
}

TEST_F(ClientTest, ThePreviewRefusesAnotherClusterOnceThereIsABackup) {
  etcd::ClusterView other = testing::MakeView();
  for (etcd::EndpointView& endpoint : other.endpoints) ++endpoint.status.value->cluster_id;
  cluster_.SetView(other);
  EXPECT_TRUE(PreviewSources(cluster_, kDirectory, context_.env).ok());
  ASSERT_TRUE(RunClient().ok());
  EXPECT_TRUE(PreviewSources(own_cluster_, kDirectory, context_.env).ok());
  EXPECT_FALSE(PreviewSources(cluster_, kDirectory, context_.env).ok());
}

}  // namespace
}  // namespace warden::backup
