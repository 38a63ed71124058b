// Tests which notifications routine operations and outages send, and when.
#include <gtest/gtest.h>

#include <random>

#include "tests/unit/diagnosis/pager.h"
#include "tests/unit/support/incident.h"

namespace warden::diagnosis {
namespace {

using std::chrono::minutes;

struct WatchedCluster : testing::Incident {
  static constexpr Seconds kScrape{15};
  testing::Pager pager;

  WatchedCluster() { Pass(minutes(6)); }

  void Wait(Seconds span) {
    for (; span > Seconds(0); span -= kScrape) {
      Pass(kScrape);
      pager.Evaluate(history.incidents, view.started);
    }
  }
  void Reboot(std::size_t index, Seconds downtime) {
    Stop(index);
    Wait(downtime);
    StartAll();
    pages.at(index).started = ToUnixSeconds(view.started);
  }
  void OpenWindow(std::size_t index) {
    view.maintenance = {.member_id = testing::kMemberIds.at(index + 1),
                        .started = view.started,
                        .until = view.started + minutes(30)};
  }
};

class Impact : public ::testing::Test, public WatchedCluster {};

TEST_F(Impact, ARebootIsOneWarningThatResolvesPromptly) {
  for (const std::size_t index : {1U, 2U}) {
    Reboot(index, kScrape);
    Wait(minutes(1));
  }
  Reboot(2, minutes(5));
  EXPECT_EQ(pager.ListSent(), "EtcdMemberUnreachable warning");
  Wait(2 * kScrape);
  EXPECT_TRUE(pager.is_quiet());
}

TEST_F(Impact, AChangingCauseDoesNotDelayTheEscalation) {
  limits.member_down_critical = minutes(8);
  Stop(2);
  for (int minute = 1; minute <= 10; ++minute) {
    const etcd::Reason reason = minute % 2 == 0 ? etcd::Reason::kTls : etcd::Reason::kConnect;
    testing::FailStatus(view.endpoints[2], reason);
    Wait(minutes(1));
    EXPECT_EQ(verdict.findings.at(0).severity == Severity::kError, minute > 8) << minute;
  }
  EXPECT_EQ(pager.ListSent(), "EtcdMemberUnreachable warning, EtcdMemberUnreachable critical");
  StartAll();
  Wait(2 * kScrape);
  EXPECT_TRUE(pager.is_quiet()) << "one outage with many causes is not flapping";
}

TEST_F(Impact, OnlyAFlappingAlertIsHeld) {
  for (const Seconds downtime : {Seconds(15), Seconds(15), Seconds(150)}) {
    Reboot(2, downtime);
    Wait(3 * kScrape);
  }
  EXPECT_FALSE(pager.is_quiet());
  EXPECT_TRUE(history.incidents.incidents().back().alerts.at(0).has_cleared);
  Wait(minutes(5));
  EXPECT_TRUE(pager.is_quiet());
  EXPECT_EQ(pager.sent().size(), 1U);
}

TEST_F(Impact, ThreeRollingRestartsNotifyNobody) {
  for (std::size_t restart = 0; restart < 9; ++restart) {
    Reboot(restart % 3, kScrape);
    Wait(kScrape);
  }
  Wait(minutes(10));
  EXPECT_EQ(pager.ListSent(), "");
}

TEST_F(Impact, ASlowDiskResolvesBeforeItsFiveMinuteWindow) {
  sync_seconds[1] = 2;
  Wait(minutes(6));
  sync_seconds[1] = 0.002;
  Wait(3 * kScrape);
  for (const AlertCandidate& each : history.incidents.incidents().at(0).alerts)
    EXPECT_NE(each.alert, "EtcdMemberAtRisk");
  Wait(minutes(15));
  EXPECT_EQ(pager.ListSent(), "EtcdMemberAtRisk critical");
}

TEST_F(Impact, APageForFailingRequestsResolvesBeforeItsFiveMinuteWindow) {
  etcd::CallMetrics& calls = pages[1].calls["Range"];
  const auto serve = [&](Seconds span, double failed_percent) {
    for (; span > Seconds(0); span -= kScrape) {
      calls.all += 100;
      calls.failed += failed_percent;
      Wait(kScrape);
    }
  };
  serve(minutes(10), 60);
  serve(3 * kScrape, 0);
  for (const AlertCandidate& each : history.incidents.incidents().at(0).alerts)
    EXPECT_FALSE(each.is_critical) << each.alert;
  serve(minutes(15), 0);
  EXPECT_EQ(pager.ListSent(), "EtcdGrpcErrorsHigh critical");
}

// Kubernetes compacts about this often. With a shorter window, each pause would reset the timer.
TEST_F(Impact, StallsMinutesApartAreOneWarning) {
  for (int i = 0; i < 6; ++i) {
    pages[1].commits.slow += 5;
    pages[1].failed_proposals += 1;  // otherwise, they are only a note
    Wait(minutes(4) + 3 * kScrape);
  }
  EXPECT_EQ(pager.ListSent(), "EtcdBackendCommitSlow warning");
}

TEST(SlowLeader, PagesAlthoughSomeScrapesSucceed) {
  for (unsigned seed = 0; seed < 20; ++seed) {
    std::mt19937 random(seed);
    WatchedCluster cluster;
    cluster.sync_seconds[0] = 1.5;
    for (int outage = 1; outage <= 12; ++outage) {
      for (etcd::EndpointView& each : cluster.view.endpoints) testing::FailRead(each);
      cluster.Wait(Seconds(random() % 2 == 0 ? 15 : 30));
      cluster.StartAll();
      cluster.Wait(Seconds(random() % 2 == 0 ? 15 : 30));
      if (outage < 4) continue;
      ASSERT_EQ(cluster.pager.ListSent(), "EtcdQuorumLost critical") << "seed " << seed;
    }
  }
}

TEST_F(Impact, RestartsDuringMaintenanceOpenNoIncident) {
  for (std::size_t restart = 0; restart < 15; ++restart) {
    OpenWindow(restart % 3);
    Reboot(restart % 3, restart == 0 ? minutes(25) : kScrape);
    EXPECT_FALSE(verdict.IsHealthy()) << "the guards must still see that the member is down";
    view.maintenance.reset();
    Wait(kScrape);
  }
  Wait(minutes(10));
  EXPECT_TRUE(history.incidents.incidents().empty());
}

TEST_F(Impact, AnOverrunIsAnOutageFromTheEndOfTheWindow) {
  OpenWindow(2);
  Stop(2);
  Wait(minutes(40));
  EXPECT_EQ(pager.ListSent(), "EtcdMemberUnreachable warning");
  Wait(minutes(7));
  EXPECT_EQ(pager.sent().size(), 2U);
}

TEST_F(Impact, ASecondFailureDuringMaintenancePages) {
  OpenWindow(2);
  Stop(1);
  Wait(Seconds(75));
  EXPECT_EQ(pager.ListSent(), "EtcdMemberUnreachable critical");
  Stop(2);
  testing::FailRead(view.endpoints[0], etcd::Reason::kNoLeader);
  Wait(3 * kScrape);
  EXPECT_EQ(pager.ListSent(), "EtcdMemberUnreachable critical, EtcdQuorumLost critical");
}

TEST_F(Impact, OldRevisionsAreBlamedByTheirSizeNotTheirCount) {
  pages[0].quota_bytes = 24e6;
  pages[0].revision = 900'000;
  view.endpoints[0].status.value->db_in_use_bytes = 20'000'000;
  const auto cause_with = [&](const BackupContents& contents) {
    backup_contents = contents;
    Wait(kScrape);
    return CauseName(verdict.findings.at(0).cause);
  };
  EXPECT_EQ(cause_with({}), "quota_near");
  EXPECT_EQ(cause_with({.file_bytes = 20'000'000, .history_share = 0.9}), "no_compaction");
  EXPECT_EQ(cause_with({.file_bytes = 1'000'000, .history_share = 0.9}), "quota_near");
  pages[0].compact_revision = 0;
  EXPECT_EQ(cause_with({.file_bytes = 20'000'000, .history_share = 0.01}), "quota_near");
}

TEST_F(Impact, ABackupFromBeforeTheGrowthBlamesNoResource) {
  pages[0].quota_bytes = 24e6;
  view.endpoints[0].status.value->db_in_use_bytes = 20'000'000;
  for (const bool is_recent : {true, false}) {
    backup_contents = {.largest = "configmaps", .file_bytes = is_recent ? 18'000'000U : 3'000'000U};
    Wait(kScrape);
    const Finding& finding = verdict.findings.at(0);
    EXPECT_EQ(finding.found.ends_with("configmaps"), is_recent);
    EXPECT_EQ(finding.advice.Format().find("backup take") == std::string::npos, is_recent);
  }
}

TEST_F(Impact, AForecastEndsWithTheGrowth) {
  pages[0].quota_bytes = 38e6;
  etcd::MemberStatus& status = *view.endpoints[0].status.value;
  Pass(minutes(20), [&] { status.db_in_use_bytes = status.db_bytes += 10'000; });
  EXPECT_EQ(verdict.findings.at(0).alert, "EtcdQuotaProjected");
  Wait(minutes(6));
  EXPECT_TRUE(verdict.findings.empty());
}

TEST(JudgeExpiry, NeedsBothLittleTimeAndASmallShareOfTheLifetime) {
  const auto judge = [](int lifetime_hours, int hours_left) {
    const WallTime end = testing::kViewTime + std::chrono::hours(hours_left);
    const Validity validity{end - std::chrono::hours(lifetime_hours), end};
    return JudgeExpiry("it", validity, testing::kViewTime).value_or(Finding()).severity;
  };
  EXPECT_EQ(judge(24, 8), Severity::kOk);
  EXPECT_EQ(judge(24, 4), Severity::kWarning);
  EXPECT_EQ(judge(24, 1), Severity::kError);
  EXPECT_EQ(judge(365 * 24, 15 * 24), Severity::kOk);
  EXPECT_EQ(judge(365 * 24, 13 * 24), Severity::kWarning);
  EXPECT_EQ(judge(365 * 24, 47), Severity::kError);
  EXPECT_EQ(judge(-2400, -1), Severity::kError);
}

}  // namespace
}  // namespace warden::diagnosis
