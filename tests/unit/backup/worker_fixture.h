// A worker over files and a cluster of the test's own; each test starts and restarts it.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <string>
#include <vector>

#include "exporter/backup/events.h"
#include "exporter/backup/worker.h"
#include "exporter/metrics/page.h"
#include "tests/unit/backup/backups.h"
#include "tests/unit/support/fake_clock.h"
#include "tests/unit/support/fake_cluster.h"
#include "tests/unit/support/faulty_files.h"
#include "tests/unit/support/memory_files.h"
#include "tests/unit/support/recording_logger.h"
#include "tests/unit/support/wait.h"

namespace warden::backup {

using testing::FakeCluster;
using testing::FaultyFiles;
using testing::FileOperation;
using testing::MakeEtcdDatabase;
using testing::MakeStream;

inline Trigger AlertTrigger(const std::string& fingerprint = "f1") {
  return {.kind = TriggerKind::kWebhook,
          .alertname = "EtcdDown",
          .fingerprint = fingerprint,
          .starts_at = "2026-11-23T10:14:00Z",
          .rule = "alertname=EtcdDown"};
}

// A fake that the test owns, as a worker wants it.
inline std::shared_ptr<etcd::Cluster> Borrow(FakeCluster& cluster) {
  return {std::shared_ptr<void>(), &cluster};
}

class WorkerTest : public ::testing::Test {
 protected:
  WorkerTest() { DeclareBackupEvents(instruments_, "prod"); }

  void Start() {
    auto worker =
        Worker::Open("prod", kDirectory, settings_,
                     {{files_, clock_, log_}, instruments_, Milliseconds(0), Milliseconds(5)});
    ASSERT_TRUE(worker.ok()) << worker.error().message();
    worker_ = *std::move(worker);
    worker_->Start({});
  }
  void Restart() {
    worker_.reset();
    Start();
  }
  std::string Reserve(const Trigger& trigger = AlertTrigger()) {
    const Result<std::string> id = worker_->Reserve({.trigger = trigger});
    EXPECT_TRUE(id.ok()) << id.status().message();
    return id.ok() ? *id : "";
  }
  std::string Request(const Trigger& trigger = AlertTrigger()) {
    const std::string id = Reserve(trigger);
    EXPECT_TRUE(worker_->Confirm(id).ok());
    return id;
  }
  // The job once it has ended. The worker stores what it shows, so this waits for both.
  Job Await(const std::string& id) {
    std::optional<Job> job;
    testing::WaitWhile([&] {
      job = worker_->Find(id);
      if (!job) return false;
      const auto text = disk_.ReadAll(kJobs / (id + ".json"), 1 << 16);
      const bool stored =
          text.ok() && ParseRecord<Job>(*text).ok() && ParseRecord<Job>(*text)->state == job->state;
      return !job->ended() || !stored;
    });
    EXPECT_TRUE(job) << "no job " << id;
    return job.value_or(Job());
  }
  // Waits until the intake thread has begun `looks` more rounds, and ends any FailWhere.
  // A job can end before the round that queued it has stored the tick or removed the request.
  void AwaitLooks(int looks) {
    std::atomic<int> count = 0;
    files_.FailWhere([&](FileOperation operation, const Files::Path& path) {
      if (operation == FileOperation::kList && path == kDirectory / kRequestsName) ++count;
      return false;
    });
    testing::WaitWhile([&] { return count < looks; });
    files_.FailNever();
  }
  void HangStreams() { cluster_.SetScript({MakeStream(MakeEtcdDatabase(64 * 1024)), {}, true}); }
  // What every member answers to HashKV at the revision of MakeEtcdDatabase.
  void SayHash(std::uint32_t hash) {
    for (int n = 1; n <= 3; ++n) {
      etcd::RpcOutcome<etcd::KvHash> outcome;
      outcome.value = etcd::KvHash{.cluster_id = testing::kClusterId,
                                   .member_id = testing::kMemberIds.at(std::size_t(n)),
                                   .hash = hash,
                                   .revision = testing::kDatabaseRevision,
                                   .current_revision = testing::kDatabaseRevision};
      cluster_.SetHash(testing::HostOf(n) + ":2379", outcome);
    }
  }
  void FailWhere(FileOperation operation, const std::string& text) {
    files_.FailWhere([operation, text](FileOperation o, const Files::Path& path) {
      return o == operation && path.string().find(text) != std::string::npos;
    });
  }
  bool PageHas(const std::string& line) const {
    metrics::Page page;
    page.Add(instruments_.Collect());
    return page.Text().find("\netcdwarden_" + line + "\n") != std::string::npos;
  }
  void RemoveEverything() {
    for (const Files::Path& directory : {kDirectory, kJobs}) {
      const std::vector<DirectoryEntry> entries = *disk_.List(directory);
      for (const DirectoryEntry& entry : entries) {
        EXPECT_EQ(disk_.Remove(directory / entry.name).ok(), entry.is_regular);
      }
    }
  }
  std::size_t Backups() { return WholeBackups(disk_, kDirectory).size(); }

  testing::MemoryFiles disk_;
  FaultyFiles files_{disk_};
  testing::FakeClock clock_;
  testing::RecordingLogger log_;
  metrics::Instruments instruments_;
  FakeCluster cluster_;
  Settings settings_{.cluster = Borrow(cluster_)};
  std::unique_ptr<Worker> worker_;
};

}  // namespace warden::backup
