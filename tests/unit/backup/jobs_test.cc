#include "exporter/backup/jobs.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/backup/backups.h"
#include "tests/unit/support/has_parts.h"

namespace warden::backup {
namespace {

Job FinishedJob(int n) {
  return {.id = IdOfBackup(n),
          .cluster = "prod",
          .state = JobState::kFailed,
          .trigger = {.kind = TriggerKind::kWebhook,
                      .alertname = "EtcdDown",
                      .fingerprint = "f1",
                      .starts_at = "0001-01-01T00:00:00Z",
                      .rule = "alertname=EtcdDown"},
          .created = kNow,
          .started = kNow + Seconds(1),
          .finished = kNow + Milliseconds(2500),
          .backup_ids = {IdOfBackup(n + 1)},
          .stage = "stream",
          .error = "reset \"by\" peer",
          .next_try = kNow + Seconds(10),
          .notes = {"a note"},
          .freed_bytes = 5'000'000'000};
}

TEST(Job, SurvivesTheWayToJsonAndBack) {
  const Job job = FinishedJob(1);
  const Result<Job> parsed = ParseRecord<Job>(DumpJson(ToJson(job)));
  ASSERT_TRUE(parsed.ok()) << parsed.error().message();
  EXPECT_EQ(*parsed, job);
}

TEST(Job, KeepsItsRemedyInTheFileButNotInTheApi) {
  Job job = FinishedJob(1);
  EXPECT_EQ(job.failure().message(), job.error);
  job.cause = "another cluster";
  job.remedy = Remedy("run ", Invocation{"backup adopt"});
  const Result<Job> stored = ParseRecord<Job>(DumpJson(WriteRecord(job)));
  ASSERT_TRUE(stored.ok()) << stored.error().message();
  EXPECT_EQ(stored->failure().cause(), job.cause);
  EXPECT_EQ(stored->failure().remedy(), job.remedy);
  EXPECT_EQ(ToJson(job), ToJson(FinishedJob(1)));
}

TEST(Job, SaysNullForWhatIsNotKnownYet) {
  const Job job{.id = IdOfBackup(1), .cluster = "prod", .created = kNow};
  EXPECT_EQ(DumpJson(ToJson(job)),
            R"({"id":")" + IdOfBackup(1) +
                R"(","cluster":"prod","state":"queued","trigger":{"kind":"manual"},)"
                R"("order":{"action":"snapshot","class":"manual","hold_seconds":0,)"
                R"("skip_if_unchanged":false,"may_cross_floor":false},)"
                R"("created":"2026-11-23T10:15:00.000Z","started":null,"finished":null,)"
                R"("backup_id":null,"backup_ids":[],"stage":null,"error":null,)"
                R"("next_try":null,"notes":[]})");
}

TEST(Job, KeepsEveryState) {
  for (const JobState state : {JobState::kQueued, JobState::kRunning, JobState::kSucceeded,
                               JobState::kFailed, JobState::kSkipped}) {
    const Job job{.id = IdOfBackup(1), .state = state};
    const Result<Job> parsed = ParseRecord<Job>(DumpJson(ToJson(job)));
    ASSERT_TRUE(parsed.ok()) << JobStateName(state);
    EXPECT_EQ(parsed->state, state);
  }
}

TEST(Job, HasAnIdThatIsNoPath) {
  const Result<Job> parsed = ParseRecord<Job>(DumpJson(ToJson(Job{.id = "../x"})));
  EXPECT_EQ(parsed.status().code(), Code::kDataLoss);
  EXPECT_TRUE(testing::HasParts(parsed.status().message(), {"\"id\""}));
}

}  // namespace
}  // namespace warden::backup
