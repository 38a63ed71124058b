// Tests how findings are grouped into incidents, and which alert may report each.
#include "exporter/diagnosis/incident_log.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "exporter/diagnosis/reporting.h"
#include "tests/unit/support/incident.h"
#include "tests/unit/support/transcript.h"

namespace warden::diagnosis {
namespace {

constexpr Seconds kReading{15};
constexpr Seconds kMinute{60};

class IncidentLogTest : public ::testing::Test, public testing::Incident {
 protected:
  IncidentLogTest() { Pass(kMinute); }

  const std::vector<diagnosis::Incident>& All() const { return history.incidents.incidents(); }
  std::string DueAlerts() const {
    std::string names;
    for (const diagnosis::Incident& incident : All()) {
      for (const AlertCandidate& each : incident.alerts) {
        if (!each.is_due) continue;
        names += (names.empty() ? "" : ", ") + each.alert + (each.is_critical ? "!" : "");
      }
    }
    return names;
  }
};

TEST_F(IncidentLogTest, AHealthyClusterHasNoIncident) {
  Pass(60 * kMinute);
  EXPECT_TRUE(All().empty());
}

TEST_F(IncidentLogTest, AMemberThatIsDownHasOneCompleteMessage) {
  Stop(2);
  Pass(kMinute);
  EXPECT_EQ(DueAlerts(), "EtcdMemberUnreachable");
  ASSERT_EQ(All().size(), 1U);
  ASSERT_EQ(All()[0].alerts.size(), 1U);
  const AlertMessage& message = All()[0].alerts[0].message;
  testing::Transcribe(message.summary);
  testing::Transcribe(message.effect);
  EXPECT_FALSE(message.first_step.empty());
  EXPECT_EQ(All()[0].worst.severity, Severity::kWarning) << "the page shows the alert's severity";
}

TEST_F(IncidentLogTest, OneBurstOfStallsEndsBeforeItsAlertFires) {
  Pass(10 * kMinute);
  pages[1].syncs.slow += 3;
  pages[1].syncs.stalls += 3;
  Pass(5 * kMinute);
  EXPECT_EQ(DueAlerts(), "EtcdWalFsyncSlow") << "EtcdMemberAtRisk would fire after five minutes";
  Pass(2 * kMinute);
  EXPECT_EQ(DueAlerts(), "");
}

TEST_F(IncidentLogTest, TheConsequencesOfASlowDiskAreNeverDue) {
  sync_seconds[1] = 0.7;
  etcd::CallMetrics& calls = pages[0].calls["Txn"];
  Pass(10 * kMinute, [&] {
    pages[1].slow_requests += 50;
    calls = {.all = calls.all + 100, .failed = calls.failed + 2};
  });
  EXPECT_GT(verdict.findings.size(), 2U);
  EXPECT_EQ(DueAlerts(), "EtcdMemberAtRisk");
  ASSERT_EQ(All().size(), 1U);
  EXPECT_EQ(All()[0].worst.cause, Cause::kDiskSlow);
  // The five-minute windows still show the consequences after the disk has recovered.
  sync_seconds[1] = 0.002;
  Pass(7 * kMinute);
  ASSERT_EQ(All().size(), 1U);
  EXPECT_TRUE(All()[0].ended);
  EXPECT_TRUE(All()[0].alerts.empty());
}

TEST_F(IncidentLogTest, ASymptomThatOutlastsARepairedFaultGetsItsOwnAlert) {
  sync_seconds[1] = 0.7;
  etcd::CallMetrics& calls = pages[0].calls["Txn"];
  const auto fail = [&] { calls = {.all = calls.all + 100, .failed = calls.failed + 2}; };
  Pass(10 * kMinute, fail);
  sync_seconds[1] = sync_seconds[0];
  Pass(20 * kMinute, fail);
  ASSERT_EQ(All().size(), 1U);
  ASSERT_EQ(All()[0].alerts.size(), 1U);
  EXPECT_EQ(All()[0].alerts[0].member, "m1");
}

TEST_F(IncidentLogTest, CanceledLockCallsOpenNoIncident) {
  etcd::CallMetrics& calls = pages[0].calls["Lock"];
  Pass(10 * kMinute, [&] { calls = {.all = calls.all + 15, .failed = calls.failed + 15}; });
  EXPECT_TRUE(All().empty());
}

TEST_F(IncidentLogTest, AnUnreachableMajorityMayStillHaveQuorum) {
  for (const std::size_t index : {1U, 2U}) {
    Stop(index);
    testing::FailStatus(view.endpoints.at(index), etcd::Reason::kTimeout);
    view.endpoints.at(index).is_connected = false;
  }
  testing::FailRead(view.endpoints[0], etcd::Reason::kNoLeader);
  Pass(kMinute);
  ASSERT_EQ(DueAlerts(), "EtcdQuorumLost!");
  testing::Transcribe(All()[0].alerts[0].message.summary);
}

TEST_F(IncidentLogTest, ALostQuorumMakesTheSameIncidentWorse) {
  Stop(2);
  Pass(10 * kMinute);
  const int rank = All().at(0).rank;
  Stop(1);
  testing::FailRead(view.endpoints[0]);
  view.endpoints[0].status.value->leader_id = 0;
  Pass(kMinute);
  ASSERT_EQ(All().size(), 1U);
  EXPECT_GT(All()[0].rank, rank);
  EXPECT_EQ(All()[0].worst.alert, "EtcdQuorumLost");
  StartAll();
  Pass(kReading);
  EXPECT_EQ(DueAlerts(), "");
  EXPECT_EQ(All().at(0).ended, view.started);
}

TEST_F(IncidentLogTest, AMemberAlertResolvesWhenTheMemberReturns) {
  Stop(1);
  Pass(3 * kMinute);
  StartAll();
  Stop(2);
  Pass(kReading);
  for (const AlertCandidate& each : All().at(0).alerts)
    EXPECT_TRUE(each.message.summary.starts_with(each.member)) << each.message.summary;
  Pass(kMinute);
  ASSERT_EQ(All().at(0).alerts.size(), 1U);
  EXPECT_EQ(All()[0].alerts[0].member, "m3");
}

TEST_F(IncidentLogTest, AFullDatabaseIsASeparateIncident) {
  Stop(2);
  pages[0].quota_bytes = 21'300'000;
  Pass(kMinute);
  EXPECT_EQ(All().size(), 2U);
  EXPECT_EQ(DueAlerts(), "EtcdMemberUnreachable, EtcdQuotaCritical!");
}

TEST_F(IncidentLogTest, EachOutageHasItsOwnStart) {
  std::vector<WallTime> starts;
  for (const Seconds pause : {8 * kMinute, kReading, kMinute}) {
    Stop(2);
    starts.push_back(view.started + kReading);
    Pass(kMinute);
    EXPECT_EQ(history.FindStartTime(verdict.findings.at(0)), starts.back());
    StartAll();
    Pass(pause);
  }
  ASSERT_EQ(All().size(), 2U) << "one good scrape does not end an incident";
  EXPECT_EQ(All()[1].began, starts[1]);
}

TEST_F(IncidentLogTest, ShortIncidentsDoNotPushOutALongOne) {
  Stop(2);
  Pass(5 * kMinute);
  const std::string long_one = All().at(0).id;
  for (int restart = 0; restart < 30; ++restart) {
    StartAll();
    Pass(11 * kMinute);
    Stop(1);
    Pass(kReading);
  }
  EXPECT_EQ(All().size(), 20U);
  EXPECT_EQ(All().front().id, long_one);
}

TEST_F(IncidentLogTest, ANewProcessContinuesAnOpenIncident) {
  Stop(2);
  Pass(5 * kMinute);
  const std::vector<diagnosis::Incident> stored = All();
  history = {};
  history.incidents.Restore(stored, view.started);
  Pass(kMinute);
  ASSERT_EQ(All().size(), 1U);
  EXPECT_EQ(All()[0].id, stored.at(0).id);
  EXPECT_EQ(All()[0].began, stored.at(0).began);
  EXPECT_EQ(DueAlerts(), "EtcdMemberUnreachable");
  Pass(10 * kMinute);
  EXPECT_EQ(All()[0].worst.severity, Severity::kError) << "the 15 minutes did not start over";
}

TEST_F(IncidentLogTest, ARestartReportsAConfirmedProblemOnlyIfItRemains) {
  Stop(2);
  Pass(5 * kMinute);
  const auto stored = ReadRecord<diagnosis::Incident>(ParsedJson(WriteRecord(All().at(0))));
  ASSERT_TRUE(stored.ok());
  for (const bool is_repaired : {false, true}) {
    if (is_repaired) StartAll();
    history = {};
    history.incidents.Restore({*stored}, view.started);
    Pass(kReading);
    const AlertCandidate& alert = All().at(0).alerts.at(0);
    EXPECT_TRUE(alert.is_confirmed);
    EXPECT_EQ(alert.reported_since.has_value(), !is_repaired);
  }
}

TEST_F(IncidentLogTest, OnlyAConfirmedOutageExplainsAFailedBackup) {
  const auto is_explained = [&] {
    return ListConsequences(ListRecentAlerts(All(), view.started)).contains("EtcdBackupFailing");
  };
  for (const std::size_t member : {0U, 1U, 2U}) Stop(member);
  Pass(kReading);
  EXPECT_FALSE(is_explained());
  Pass(kMinute);
  EXPECT_TRUE(is_explained());
  StartAll();
  Pass(5 * kMinute);
  EXPECT_TRUE(is_explained());
  Pass(2 * kMinute);
  EXPECT_FALSE(is_explained());
}

}  // namespace
}  // namespace warden::diagnosis
