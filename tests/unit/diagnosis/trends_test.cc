#include "exporter/diagnosis/trends.h"

#include <gtest/gtest.h>

#include "tests/unit/support/incident.h"

namespace warden::diagnosis {
namespace {

using testing::kMemberIds;

class LastHour : public ::testing::Test, public testing::Incident {};

TEST_F(LastHour, AnEventLastsFromItsFirstToItsLastVerdict) {
  Pass(Seconds(30));
  const WallTime before = view.started;
  sync_seconds[0] = 1.5;
  Pass(Seconds(60));
  const auto& events = history.timeline.events;
  ASSERT_EQ(events.size(), 1U);
  EXPECT_EQ(events[0].began, before + Seconds(15));
  EXPECT_EQ(events[0].ended, std::nullopt);
  sync_seconds[0] = 0.2;
  Pass(Seconds(15));
  sync_seconds[0] = 0.002;
  Pass(Seconds(15));
  EXPECT_EQ(events.at(0).ended, before + Seconds(90));
  EXPECT_EQ(events[0].finding.severity, Severity::kError) << "the worst moment stays";
  Pass(Seconds(3600));
  EXPECT_EQ(events.front().began, before + Seconds(15));
  Pass(Seconds(15));
  EXPECT_TRUE(events.empty() || events.front().began > before + Seconds(15));
}

TEST_F(LastHour, AnOutageKeepsItsStartWhenItsCauseChanges) {
  for (int outage = 0; outage < 2; ++outage) {
    StartAll();
    Pass(Seconds(60));
    const WallTime start = view.started + Seconds(15);
    Stop(2);
    Pass(Seconds(30));
    // The member now accepts connections, but responds to neither gRPC nor HTTP.
    view.began += Seconds(15);
    view.started += Seconds(15);
    testing::FailStatus(view.endpoints[2], etcd::Reason::kTimeout);
    history.readings[view.endpoints[2].endpoint.url].Add(
        {.finished = view.began,
         .time = view.started,
         .metrics = Status(Code::kDeadlineExceeded, "timed out"),
         .is_at_client_port = true,
         .was_connected = true});
    verdict = DiagnoseNow();
    history.Add(verdict, view);
    history.SetStartTimes(verdict.findings);
    ASSERT_EQ(std::ranges::count(verdict.findings, Cause::kCallHangs, &Finding::cause), 1);
    for (const Finding& finding : verdict.findings)
      EXPECT_EQ(finding.since, start) << finding.found;
  }
}

TEST_F(LastHour, SamplesCoverAnHourAndKeepPeaks) {
  Pass(Seconds(7200));
  sync_seconds[1] = 0.05;
  Pass(Seconds(15));
  sync_seconds[1] = 0.002;
  Pass(Seconds(15));
  const auto& samples = history.timeline.samples.at(kMemberIds[2]);
  EXPECT_LE(samples.size(), 121U);
  EXPECT_GE(samples.back().time - samples.front().time, Seconds(3540));
  EXPECT_NEAR(samples.back().sync_seconds, 0.05, 1e-4);
}

TEST_F(LastHour, AClockThatStepsBackLeavesNoSampleInTheFuture) {
  Pass(Seconds(300));
  view.started -= Seconds(86'400);
  Pass(Seconds(15));
  EXPECT_EQ(history.timeline.samples.at(kMemberIds[1]).size(), 1U);
}

TEST_F(LastHour, ARestartBeginsNewIntervals) {
  Pass(Seconds(300));
  const MetricsHistory& readings = history.readings.at(view.endpoints[0].endpoint.url);
  EXPECT_TRUE(readings.Window());
  pages[0].syncs = {};
  Pass(Seconds(15));
  EXPECT_FALSE(readings.Recent());
  EXPECT_TRUE(verdict.findings.empty());
}

TEST_F(LastHour, ANewClusterIdIsNotAnElection) {
  Pass(Seconds(15));
  Verdict restored = verdict;
  restored.cluster_id = testing::kForeignClusterId;
  ++restored.term;
  history.Add(restored, view);
  EXPECT_TRUE(history.timeline.elections.empty());
}

}  // namespace
}  // namespace warden::diagnosis
