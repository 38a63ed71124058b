// Tests the detection of slow disks, and the causes that they must not be mistaken for.
#include <gtest/gtest.h>

#include <set>
#include <string>
#include <string_view>

#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/incident.h"

namespace warden::diagnosis {
namespace {

using CauseNames = std::set<std::string_view>;

// The member is read several times during one sync, as in an incident.
// The parameter is the duration of a sync in milliseconds.
class SlowDisk : public ::testing::TestWithParam<int>, public testing::Incident {
 protected:
  static constexpr Milliseconds kReadingPause{300};

  SlowDisk() {
    Pass(Seconds(30));
    testing::FailRead(view.endpoints[1]);
    pages[1].syncs.count += 100;  // the fast syncs between the last reading and the fault
    FinishSync();
    FinishSync();
  }

  void FinishSync() {
    etcd::Durations& syncs = pages[1].syncs;
    ++syncs.count;
    ++syncs.slow;
    ++syncs.sluggish;
    syncs.seconds += ToSeconds(Milliseconds(GetParam()));
  }

  // Returns the causes that the verdicts report during `span`.
  CauseNames Watch(Milliseconds span) {
    CauseNames causes;
    for (; span > Milliseconds(0); span -= kReadingPause) {
      view.began += kReadingPause;
      view.started += kReadingPause;
      pages[1].peers[testing::kMemberIds[1]].received_bytes += 100;  // heartbeats
      history.readings[view.endpoints[1].endpoint.url].Add(
          {.finished = view.began, .time = view.started, .metrics = pages[1]});
      causes.insert(CauseName(DiagnoseNow().findings.at(0).cause));
    }
    return causes;
  }

  CauseNames WatchSyncs(int count) {
    CauseNames causes;
    for (int i = 0; i < count; ++i) {
      causes.merge(Watch(Milliseconds(GetParam())));
      FinishSync();
    }
    return causes;
  }
};

TEST_P(SlowDisk, KeepsItsCauseAfterTwoMoreSyncs) {
  WatchSyncs(2);
  EXPECT_EQ(WatchSyncs(100), CauseNames{"disk_slow"});
}

TEST_P(SlowDisk, IsNotMistakenForAHungDiskAtFirst) {
  EXPECT_EQ(WatchSyncs(2), CauseNames{"read_fails"});
}

TEST_P(SlowDisk, IsNotMistakenForAStuckApplyAtFirst) {
  pages[1].applied += 10;
  pages[1].committed += 20;
  EXPECT_EQ(WatchSyncs(1), CauseNames{"read_fails"});
}

TEST_P(SlowDisk, HangsAfterTenSecondsWithoutASync) {
  Watch(Seconds(10));
  EXPECT_EQ(Watch(Seconds(120)), CauseNames{"disk_hangs"});
}

INSTANTIATE_TEST_SUITE_P(Syncs, SlowDisk, ::testing::Values(1200, 3000, 9000));

class Disks : public ::testing::Test, public testing::Incident {
 protected:
  Disks() { Pass(Seconds(30)); }

  CauseNames CausesOf(const std::string& member) const {
    CauseNames causes;
    for (const Finding& finding : verdict.findings) {
      if (finding.member == member && finding.severity >= Severity::kWarning)
        causes.insert(CauseName(finding.cause));
    }
    return causes;
  }

  void FailAllReads() {
    for (etcd::EndpointView& each : view.endpoints) testing::FailRead(each);
  }
};

TEST_F(Disks, ABlockedMetricsEndpointKeepsTheCauseForAMinute) {
  testing::FailRead(view.endpoints[1]);
  sync_seconds[1] = 3;
  Pass(Seconds(15));
  for (const char* cause : {"disk_slow", "read_fails"}) {
    view.began += Seconds(40);
    history.readings[view.endpoints[1].endpoint.url].Add(
        {.finished = view.began,
         .metrics = Status(Code::kDeadlineExceeded, "no answer"),
         .was_connected = true});
    verdict = DiagnoseNow();
    EXPECT_EQ(CausesOf("m2"), CauseNames{cause});
  }
}

TEST_F(Disks, ACommandFindsTheSlowDiskInTheDaemonsReadings) {
  testing::FailRead(view.endpoints[1]);
  sync_seconds[1] = 7;
  Pass(Seconds(15));
  const Finding of_daemon = verdict.findings.at(0);
  // The command's own reading comes before the next sync has finished.
  Trends own;
  for (const auto& [url, readings] : history.readings) {
    etcd::MetricsReading reading = readings.attempt();
    reading.finished += Seconds(2);
    own.readings[url].Add(reading);
  }
  history.AddReadingsOf(own);
  verdict = DiagnoseNow();
  EXPECT_EQ(CausesOf("m2"), CauseNames{"disk_slow"});
  EXPECT_EQ(verdict.findings.at(0).found, of_daemon.found);
}

TEST_F(Disks, TheLeaderIsNotBlamedForTwoSlowFollowers) {
  FailAllReads();
  sync_seconds = {0.002, 2, 2};
  Pass(Seconds(15), [&] { pages[0].peers[testing::kMemberIds[2]].sent_bytes += 7000; });
  EXPECT_EQ(CausesOf("m1"), CauseNames{});
  EXPECT_EQ(CausesOf("m2"), CauseNames{"disk_slow"});
  EXPECT_TRUE(testing::HasParts(verdict.Find(testing::kMemberIds[1])->faults.at(0), {"m2", "m3"}));
}

TEST_F(Disks, FollowersAreNotBlamedForASlowLeader) {
  FailAllReads();
  sync_seconds[0] = 1.2;
  Pass(Seconds(60));
  EXPECT_EQ(CausesOf("m1"), CauseNames{"disk_slow"});
  EXPECT_EQ(CausesOf("m2"), CauseNames{});
}

TEST_F(Disks, OneSlowFollowerDoesNotExplainTheFailureOfAnother) {
  testing::FailRead(view.endpoints[2]);
  sync_seconds[1] = 2;
  Pass(Seconds(15));
  EXPECT_EQ(CausesOf("m3"), CauseNames{"read_fails"});
}

TEST_F(Disks, ASlowDiskAndAPartitionAreBothReported) {
  sync_seconds[1] = 2;
  view.endpoints[1].status.value->leader_id = 0;
  Pass(Seconds(15));
  EXPECT_EQ(CausesOf("m2"), (CauseNames{"disk_slow", "no_leader"}));
  pages[1].peers[testing::kMemberIds[1]].is_active = false;
  Pass(Seconds(15));
  EXPECT_EQ(CausesOf("m2"), (CauseNames{"disk_slow", "link_cut"}));
}

TEST_F(Disks, OldSyncsOfAnIdleMemberAreNotCritical) {
  sync_seconds[1] = 2;
  Pass(Seconds(60));
  sync_seconds = {};
  Pass(Seconds(30));
  EXPECT_LT(WorstOf(verdict.findings), Severity::kError);
}

TEST_F(Disks, AStallThatHasEndedIsNotReported) {
  pages[1].pending = 3;
  Pass(Seconds(30));
  ASSERT_TRUE(verdict.Has(Cause::kWritesStall));
  const etcd::ClusterView stalled = view;
  view.endpoints[0].status.value->raft_index += 10;
  EXPECT_FALSE(DiagnoseNow().Has(Cause::kWritesStall)) << "the leader has committed more";
  view = stalled;
  view.endpoints[1].read->duration = Seconds(2);
  EXPECT_FALSE(DiagnoseNow().Has(Cause::kWritesStall)) << "the read has waited, too";
}

TEST_F(Disks, RepeatedStallsCountAmongAnyNumberOfFastWrites) {
  for (etcd::Durations* writes : {&pages[1].syncs, &pages[1].commits}) {
    const auto stall = [&] {
      writes->count += 5000;
      writes->seconds += 12;
      ++writes->sluggish;
      ++writes->slow;
      ++writes->stalls;
    };
    Pass(Seconds(30), stall);
    EXPECT_EQ(CausesOf("m2"), CauseNames{});
    Pass(Seconds(15), stall);
    EXPECT_EQ(CausesOf("m2"), CauseNames{"disk_slow"});
    Pass(Seconds(180));
    EXPECT_EQ(CausesOf("m2"), CauseNames{});
  }
}

}  // namespace
}  // namespace warden::diagnosis
