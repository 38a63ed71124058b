#include <gtest/gtest.h>

#include <functional>

#include "exporter/backup/space_work.h"
#include "tests/unit/health/clusters.h"

namespace warden::health {
namespace {

using backup::JobState;
using testing::BackupsOf;
using testing::ClusterOf;
using testing::kNow;
using warden::testing::MakeView;

Cluster ClusterWith(const BackupsOf& backups) {
  Cluster cluster = ClusterOf(MakeView(3, "3.6.1"));
  backups.AddTo(cluster);
  return cluster;
}

std::string BackupAlertsOf(const Cluster& cluster) {
  std::string text;
  for (const Finding& finding : cluster.findings) {
    EXPECT_EQ(finding.subject, kBackups) << finding.found;
    text += (text.empty() ? "" : " ") + finding.alert;
  }
  return text;
}

backup::Job EndedJob(int n, JobState state) {
  return {.id = backup::IdOfBackup(n),
          .cluster = "prod",
          .state = state,
          .created = kNow - Seconds(100 - n),
          .started = kNow - Seconds(90 - n),
          .finished = kNow - Seconds(80 - n),
          .stage = state == JobState::kFailed ? "stream" : "",
          .error = state == JobState::kFailed ? "the member went away" : ""};
}

drill::DrillReceipt Drill(int n, bool succeeded) {
  return {.id = backup::IdOfBackup(n),
          .cluster = "prod",
          .backup_id = backup::IdOfBackup(1),
          .finished = kNow - Seconds(86'400) + Seconds(n),
          .succeeded = succeeded,
          .failed_step = succeeded ? "" : "start",
          .error = succeeded ? "" : "etcd did not start"};
}

struct BackupSituation {
  const char* what;
  std::function<void(BackupsOf&)> change;
  const char* alerts;
};
const BackupSituation kBackupSituations[] = {
    {"all well", [](auto&) {}, ""},
    {"none", [](auto& backups) { backups.listing.backups.clear(); }, "EtcdBackupMissing"},
    {"old",
     [](auto& backups) {
       for (auto& each : backups.listing.backups) each.created -= Seconds(7200);
     },
     "EtcdBackupTooOld"},
    {"old, and nobody said how old they may be",
     [](auto& backups) {
       backups.objective.reset();
       for (auto& each : backups.listing.backups) each.created -= Seconds(7200);
     },
     ""},
    {"a day old, and nobody said how old they may be",
     [](auto& backups) {
       backups.objective.reset();
       for (auto& each : backups.listing.backups) each.created -= Seconds(26 * 3600);
     },
     "EtcdBackupTooOld"},
    {"the newest in quarantine",
     [](auto& backups) { backups.listing.backups[0].quarantined = "other data on m2"; },
     "EtcdBackupQuarantined"},
    {"damaged",
     [](auto& backups) {
       backups.listing.strangers = {{"x.json", "no snapshot", true}, {"notes.txt", "", false}};
     },
     "EtcdBackupDamaged"},
    {"a full disk", [](auto& backups) { backups.free_bytes = 0; }, "EtcdBackupStoreLow"},
    {"late", [](auto& backups) { backups.next_run = kNow - Seconds(601); },
     "EtcdBackupScheduleLate"},
    {"the last job failed",
     [](auto& backups) {
       backups.jobs = {EndedJob(1, JobState::kSucceeded), EndedJob(2, JobState::kFailed)};
     },
     "EtcdBackupFailing"},
    {"the last job took its backup and freed no space",
     [](auto& backups) {
       backups.jobs = {EndedJob(1, JobState::kFailed)};
       backups.jobs[0].stage = backup::kSpaceStage;
     },
     "EtcdAlarmNoSpace"},
    {"a job failed, and the next did not",
     [](auto& backups) {
       backups.jobs = {EndedJob(1, JobState::kFailed), EndedJob(2, JobState::kSucceeded)};
     },
     ""},
    {"a destination that was not tried yet",
     [](auto& backups) { backups.destinations = {{.name = "s3"}}; }, ""},
    {"a destination that fails",
     [](auto& backups) {
       backups.destinations = {
           {.name = "s3", .state = {.last_attempt = kNow, .failures = 2, .error = "403"}}};
     },
     "EtcdBackupCopyFailing"},
    {"the last drill failed",
     [](auto& backups) {
       backups.drills = std::vector{Drill(1, true), Drill(2, false)};
     },
     "EtcdRestoreDrillFailed"},
    {"a drill failed, and the next did not",
     [](auto& backups) {
       backups.drills = std::vector{Drill(2, true), Drill(1, false)};
     },
     ""},
    {"drills are overdue",
     [](auto& backups) {
       backups.drills = std::vector{Drill(1, true)};
       backups.drill_plan = drill::DrillPlan{.interval = Seconds(3600)};
     },
     "EtcdRestoreDrillOverdue"},
    {"drills cannot be read",
     [](auto& backups) { backups.drills = Status(Code::kUnknown, "Input/output error"); }, ""},
};

TEST(AddBackups, KnowsWhatNeedsAttention) {
  for (const BackupSituation& c : kBackupSituations) {
    BackupsOf backups;
    c.change(backups);
    EXPECT_EQ(BackupAlertsOf(ClusterWith(backups)), c.alerts) << c.what;
  }
}

TEST(AddBackups, ACatalogueThatCannotBeReadIsNotAnEmptyOne) {
  Cluster cluster = ClusterOf(MakeView(3, "3.6.1"));
  using Drills = Result<std::vector<drill::DrillReceipt>>;
  AddBackups(cluster,
             {.catalogue = {.now = kNow},
              .unreadable = Status(Code::kUnknown, "Input/output error"),
              .drills = std::make_shared<const Drills>(std::vector<drill::DrillReceipt>())});
  EXPECT_EQ(BackupAlertsOf(cluster), "EtcdBackupUnknown");
  EXPECT_EQ(cluster.backups->unreadable, "Input/output error");
}

TEST(AddBackups, ARunThatFoundNothingNewCountsAsSaved) {
  BackupsOf backups;
  const WallTime newest = backups.listing.backups[0].created;
  EXPECT_EQ(ClusterWith(backups).backups->saved, newest);
  backups.jobs = {EndedJob(1, JobState::kSkipped)};
  backups.jobs[0].backup_ids = {backups.listing.backups[0].id};
  EXPECT_EQ(ClusterWith(backups).backups->saved, backups.jobs[0].finished);
  // Another one's.
  backups.jobs[0].backup_ids = {backups.listing.backups[1].id};
  EXPECT_EQ(ClusterWith(backups).backups->saved, newest);
}

// A run that was due then, and found only now that another warden had done it.
backup::Job DoneElsewhere(WallTime due) {
  backup::Job job = EndedJob(1, JobState::kSkipped);
  job.trigger.tick = FormatTime(due);
  return job;
}

// So says a record in etcd, which others may write as well.
TEST(AddBackups, WhatAnotherWardenSaysItTookIsNeverOurOwn) {
  BackupsOf backups(0);
  const WallTime due = kNow - Seconds(3600);
  backups.jobs = {DoneElsewhere(due)};
  const Cluster cluster = ClusterWith(backups);
  EXPECT_FALSE(cluster.backups->saved);
  EXPECT_EQ(cluster.backups->saved_elsewhere, due);
  EXPECT_EQ(BackupAlertsOf(cluster), "");
  backups.jobs = {DoneElsewhere(kNow - Seconds(27 * 3600))};
  EXPECT_EQ(BackupAlertsOf(ClusterWith(backups)), "EtcdBackupTooOld");
  backups.jobs[0].finished = kNow + Seconds(301);
  EXPECT_EQ(BackupAlertsOf(ClusterWith(backups)), "EtcdBackupMissing");
  // A newer one of our own.
  BackupsOf ours;
  ours.jobs = {DoneElsewhere(ours.listing.backups[0].created - Seconds(1))};
  EXPECT_FALSE(ClusterWith(ours).backups->saved_elsewhere);
}

TEST(AddBackups, SaysWhereTheCopiesAreAndWhoHoldsWhat) {
  BackupsOf backups(2);
  backup::Manifest& newest = backups.listing.backups[0];
  newest.holds = {{.by = "user alice", .since = kNow},
                  {.by = "alert X", .since = kNow, .until = kNow - Seconds(1)}};
  const backup::SummaryPtr copies = backup::Summarize({.backups = {newest}});
  backups.destinations = {{.name = "s3", .copies = copies}, {.name = "nas", .copies = copies}};
  const Cluster cluster = ClusterWith(backups);
  const backup::Brief& shown = cluster.backups->backups()[0];
  const std::vector<backup::Hold> holds = shown.ActiveHolds(cluster.backups->at);
  ASSERT_EQ(holds.size(), 1U);
  EXPECT_EQ(holds[0].by, "user alice");
  EXPECT_EQ(cluster.backups->CopiesOf(shown.id), (std::vector<std::string>{"s3", "nas"}));
  EXPECT_TRUE(cluster.backups->CopiesOf(cluster.backups->backups()[1].id).empty());
}

TEST(AddBackups, KeepsTheJobsThatGoOnAndTheLastThatEnded) {
  BackupsOf backups;
  for (int n = 0; n < 30; ++n) backups.jobs.push_back(EndedJob(n, JobState::kSucceeded));
  backups.jobs[0].state = JobState::kRunning;
  const std::vector<backup::Job> jobs = ClusterWith(backups).backups->jobs;
  ASSERT_EQ(jobs.size(), 21U);
  EXPECT_EQ(jobs.front().id, backup::IdOfBackup(29));
  EXPECT_EQ(jobs.back().state, JobState::kRunning);
}

}  // namespace
}  // namespace warden::health
