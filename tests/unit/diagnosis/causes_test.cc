// Tests the causes that are found in the members' metrics. tests/long/incidents injects the same
// failures into real servers.
#include <gtest/gtest.h>

#include <string>

#include "exporter/etcd/errors.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/incident.h"
#include "tests/unit/support/transcript.h"

namespace warden::diagnosis {
namespace {

using testing::FailRead;
using testing::kMemberIds;

constexpr Seconds kOneReading{15};
constexpr Seconds kTwoReadings{30};
constexpr Seconds kFiveMinutes{300};

class Causes : public ::testing::Test, public testing::Incident {
 protected:
  Causes() { Pass(kTwoReadings); }

  // Returns "cause member" for each finding, the worst first.
  std::string Summary() const {
    std::string text;
    for (const Finding& finding : verdict.findings) {
      text += (text.empty() ? "" : ", ") + std::string(CauseName(finding.cause));
      if (!finding.member.empty()) text += " " + finding.member;
    }
    return text;
  }
  std::string Text() const { return verdict.findings.empty() ? "" : verdict.findings[0].found; }
  // Checks the cause and member of the worst finding, and the details in its text.
  void ExpectWorst(const std::string& summary, const std::vector<const char*>& details) const {
    EXPECT_TRUE(Summary().starts_with(summary)) << Summary();
    for (const char* each : details) EXPECT_NE(Text().find(each), std::string::npos) << Text();
  }
  etcd::MemberStatus& StatusOf(std::size_t index) { return *view.endpoints[index].status.value; }

  void Partition(std::size_t one, std::size_t other) {
    pages.at(one).peers[kMemberIds.at(other + 1)].is_active = false;
    pages.at(other).peers[kMemberIds.at(one + 1)].is_active = false;
  }
};

TEST_F(Causes, AnIdleClusterHasNoFindings) {
  sync_seconds = {};
  Pass(Seconds(3600));
  EXPECT_EQ(Summary(), "");
}

TEST_F(Causes, AHungTlsServerIsDetectedWithoutAFreshReading) {
  testing::FailStatus(view.endpoints[1], etcd::Reason::kConnect);
  view.endpoints[1].status.error = etcd::NoAnswerInTime();
  view.endpoints[1].status.error->reason = etcd::Reason::kConnect;
  view.endpoints[1].is_connected = false;
  view.began += kOneReading;
  const auto cause_of = [&](const char* detail) {
    view.endpoints[1].status.error->detail = detail;
    return CauseName(DiagnoseNow().findings.at(0).cause);
  };
  EXPECT_EQ(cause_of("Handshake read failed"), "call_hangs");
  EXPECT_EQ(cause_of("timed out before receiving SETTINGS frame"), "call_hangs");
  EXPECT_EQ(cause_of("Failed to connect to remote host: Connection timed out"), "no_connection");
}

TEST_F(Causes, AServerWhoseHandshakeFailsIsNotFrozen) {
  testing::FailStatus(view.endpoints[1], etcd::Reason::kTimeout);
  history.readings[view.endpoints[1].endpoint.url].Add(
      {.finished = view.began,
       .metrics = Status(Code::kUnavailable, "TLS: certificate verify failed"),
       .is_at_client_port = true,
       .was_connected = true,
       .has_handshake_failed = true});
  verdict = DiagnoseNow();
  EXPECT_EQ(Summary(), "handshake_refused m2, no_tolerance");
  EXPECT_TRUE(Text().ends_with("TLS: certificate verify failed")) << Text();
}

TEST_F(Causes, ADiskHangs) {
  FailRead(view.endpoints[1]);
  sync_seconds[1] = 0;
  pages[1].pending = 41;
  Pass(Seconds(180));
  EXPECT_EQ(Summary(), "disk_hangs m2, no_tolerance");
  ExpectWorst("disk_hangs m2", {"3 min", "41 "});
  testing::Transcribe(Text());
}

TEST_F(Causes, AHungDiskIsSuspectedWithoutPendingWrites) {
  FailRead(view.endpoints[1]);
  sync_seconds[1] = 0;
  Pass(kOneReading);
  ExpectWorst("disk_hangs m2", {});
  testing::Transcribe(Text());
}

TEST_F(Causes, TheApplyLoopIsStuck) {
  testing::FailStatus(view.endpoints[0]);
  pages[0].committed = 5006;
  Pass(kTwoReadings);
  EXPECT_EQ(Summary(), "apply_stuck m1, no_tolerance");
  EXPECT_NE(Text().find("(committed 5006, applied 5000)"), std::string::npos) << Text();
}

TEST_F(Causes, MetricsFromBeforeTheViewDoNotShowThatAMemberIsAlive) {
  testing::FailStatus(view.endpoints[0]);
  view.began += Seconds(1);
  const Verdict later = Diagnose({.view = view, .members = &members, .history = &history});
  EXPECT_EQ(later.Find(kMemberIds[1])->state, MemberState::kUnreachable);
}

TEST_F(Causes, ADefragmentationIsNotCritical) {
  FailRead(view.endpoints[0]);
  pages[0].defragmenting = 1;
  Pass(kOneReading);
  EXPECT_EQ(Summary(), "defragmenting m1, no_tolerance");
  EXPECT_EQ(verdict.findings[0].severity, Severity::kWarning);
}

TEST_F(Causes, DisksAreSlow) {
  sync_seconds[2] = 1.2;
  Pass(kOneReading);
  ExpectWorst("disk_slow m3", {"1.2 s", "10"});
  EXPECT_EQ(verdict.findings[0].severity, Severity::kError);
  sync_seconds = {0.2, 0.2, 0.2};
  Pass(kOneReading);
  EXPECT_EQ(verdict.findings.size(), 3U);
  testing::Transcribe(Text());
  EXPECT_EQ(verdict.findings[0].severity, Severity::kWarning);
}

TEST_F(Causes, OneStallIsNotASlowDisk) {
  Pass(kFiveMinutes);
  pages[0].syncs.seconds += 14;
  pages[0].syncs.slow += 1;
  pages[0].syncs.sluggish += 1;
  Pass(kOneReading);
  EXPECT_EQ(Summary(), "");
}

TEST_F(Causes, APartitionReportsBothMembers) {
  Partition(1, 2);
  Pass(kOneReading);
  EXPECT_EQ(Summary(), "") << "a member that was paused looks alike for one reading";
  Pass(kOneReading);
  EXPECT_EQ(Summary(), "link_cut m2, no_tolerance");
  EXPECT_EQ(verdict.findings.at(0).peer, "m3");
  EXPECT_EQ(verdict.FailureTolerance(), 0) << "m2 and m3 cannot elect a leader without m1";
  Partition(0, 2);
  StatusOf(2).leader_id = 0;
  Pass(kOneReading);
  EXPECT_EQ(Summary(), "link_cut m3, no_tolerance");
  EXPECT_EQ(verdict.findings[0].peer, "m1,m2");
  history.peer_certificates[kMemberIds[3]] = {.not_after = view.started};
  Pass(kOneReading);
  EXPECT_EQ(Summary(), "peer_certificate_expired m3, no_tolerance");
}

TEST_F(Causes, LostMessagesIndicateAPartitionRatherThanAHungDisk) {
  FailRead(view.endpoints[1]);
  sync_seconds[1] = 0;
  etcd::PeerMetrics& to_leader = pages[1].peers[kMemberIds[1]];
  Pass(kTwoReadings, [&] { to_leader.sent_bytes += 540; });  // the heartbeats of two streams
  EXPECT_EQ(Summary(), "disk_hangs m2, no_tolerance");
  Pass(kOneReading, [&] { to_leader.sent_bytes += 7000; });
  EXPECT_EQ(Summary(), "link_cut m2, no_tolerance");
  EXPECT_EQ(verdict.findings[0].peer, "m1");
}

TEST_F(Causes, CountersDelayedByASlowDiskAreNotAPartition) {
  FailRead(view.endpoints[1]);
  sync_seconds[1] = 1.2;
  Pass(kTwoReadings, [&] { pages[2].peers[kMemberIds[2]].sent_bytes += 7000; });
  EXPECT_EQ(Summary(), "disk_slow m2, no_tolerance");
}

TEST_F(Causes, AMemberThatGetsNoEntriesHasNoHungDisk) {
  FailRead(view.endpoints[1]);
  sync_seconds[1] = 0;
  StatusOf(1).raft_applied_index -= 70;
  const auto reply_to_heartbeats = [&] {
    pages[1].peers[kMemberIds[1]].sent_bytes += 7000;
    pages[0].peers[kMemberIds[2]].received_bytes += 7000;
  };
  Pass(kTwoReadings, reply_to_heartbeats);
  EXPECT_EQ(Summary(), "replication_stuck m2, no_tolerance");
  pages[1].receiving_snapshots = 1;
  Pass(kOneReading, reply_to_heartbeats);
  EXPECT_EQ(Summary(), "receiving_snapshot m2, no_tolerance");
  EXPECT_EQ(verdict.findings[0].severity, Severity::kWarning);
}

TEST_F(Causes, AMemberThatGetsNoHeartbeatsHasNoHungDisk) {
  FailRead(view.endpoints[1]);
  sync_seconds[1] = 0;
  Pass(kTwoReadings, [&] { pages[1].peers[kMemberIds[1]].received_bytes = 0; });
  EXPECT_EQ(Summary(), "read_fails m2, no_tolerance");
}

TEST_F(Causes, WritesStallAlthoughReadsSucceed) {
  pages[1].pending = 3;
  Pass(kFiveMinutes, [&] { pages[1].committed = pages[1].applied += 1; });
  EXPECT_EQ(Summary(), "") << "a busy member always has waiting writes";
  view.began += Seconds(60);
  EXPECT_FALSE(DiagnoseNow().Has(Cause::kWritesStall)) << "one reading can show a running write";
  Pass(kOneReading);
  EXPECT_EQ(Summary(), "writes_stall m2");
  EXPECT_FALSE(verdict.Find(kMemberIds[2])->is_healthy());
  pages[1].pending = 0;
  Pass(kOneReading);
  EXPECT_EQ(Summary(), "");
}

TEST_F(Causes, FollowersAreNotBlamedForTheirLeader) {
  testing::FailStatus(view.endpoints[0], etcd::Reason::kConnect);
  sends_page[0] = false;
  sync_seconds = {};
  for (const std::size_t i : {1U, 2U}) FailRead(view.endpoints[i]);
  Pass(kOneReading);
  EXPECT_EQ(Summary(), "no_quorum, no_connection m1");
  Pass(kOneReading);
  EXPECT_TRUE(verdict.Has(Cause::kDiskHangs)) << "they would have begun an election by now";
}

TEST_F(Causes, AStoppedMemberIsNotAPartition) {
  testing::FailStatus(view.endpoints[2], etcd::Reason::kConnect);
  sends_page[2] = false;
  Partition(0, 2);
  Partition(1, 2);
  Pass(kFiveMinutes);
  EXPECT_EQ(Summary(), "no_connection m3, no_tolerance");
}

TEST_F(Causes, ALinkIsSlow) {
  etcd::Durations& trips = pages[0].peers[kMemberIds[2]].round_trips;
  Pass(kFiveMinutes, [&] { trips = {trips.count + 1, trips.seconds + 0.3, trips.slow + 1}; });
  EXPECT_EQ(Summary(), "link_slow m1");
  EXPECT_EQ(verdict.findings.at(0).peer, "m2");
}

TEST_F(Causes, ElectionsNameTheMemberThatLosesThem) {
  for (const std::size_t leader : {2U, 1U, 3U, 1U, 2U}) {
    for (std::size_t i = 0; i < 3; ++i) {
      StatusOf(i).leader_id = kMemberIds.at(leader);
      ++StatusOf(i).raft_term;
    }
    Pass(kOneReading);
  }
  Pass(kOneReading);
  ExpectWorst("elections m1", {"5 ", " 3 "});
  Pass(Seconds(900));
  EXPECT_EQ(Summary(), "");
}

TEST_F(Causes, TheQuotaComesFromTheMetricsAndAFullDatabaseHasThreeCauses) {
  pages[0].quota_bytes = 21'300'000;
  StatusOf(0).db_bytes = 20'480'000;
  for (const std::size_t i : {0U, 1U, 2U}) StatusOf(i).db_in_use_bytes = 20'000'000;
  Pass(kOneReading);
  ExpectWorst("quota_near m1", {"96 %", "4000"});
  EXPECT_EQ(verdict.findings.at(0).alert, "EtcdQuotaCritical");
  pages[0].compact_revision = -1;
  pages[0].revision = 900'000;
  Pass(kOneReading);
  EXPECT_EQ(Summary(), "no_compaction m1");
  StatusOf(0).db_in_use_bytes = 12'288'000;
  Pass(kOneReading);
  EXPECT_EQ(Summary(), "free_pages m1");
}

TEST_F(Causes, RequestsAreExpensiveOrOnlySlow) {
  Pass(kOneReading, [&] {
    pages[0].slow_requests += 5;
    pages[0].ranges += 5;
    pages[0].sent_bytes += 200e6;
  });
  EXPECT_EQ(Summary(), "expensive_requests m1");
  Pass(kFiveMinutes, [&] { pages[0].slow_requests += 5; });
  EXPECT_EQ(Summary(), "slow_requests m1");
}

TEST_F(Causes, RequestsFail) {
  etcd::CallMetrics& calls = pages[1].calls["Txn"];
  Pass(kFiveMinutes, [&] { calls = {.all = calls.all + 100, .failed = calls.failed + 5}; });
  EXPECT_EQ(Summary(), "failing_requests m2");
}

TEST_F(Causes, FailuresThatAreOverAreNotCritical) {
  etcd::CallMetrics& calls = pages[1].calls["Range"];
  Pass(kFiveMinutes, [&] { calls = {.all = calls.all + 100, .failed = calls.failed + 60}; });
  EXPECT_EQ(verdict.findings.at(0).alert, "EtcdGrpcErrorsHigh");
  Pass(kTwoReadings, [&] { calls = {.all = calls.all + 100, .failed = calls.failed + 1}; });
  EXPECT_EQ(verdict.findings.at(0).alert, "EtcdGrpcErrors");
}

TEST_F(Causes, OnlyGrowthWithoutDecreaseIsALeak) {
  Pass(kTwoReadings, [&] {
    pages[1].watchers += 10'000;
    for (etcd::MemberMetrics& page : pages) page.leases_granted += 1500;
  });
  EXPECT_EQ(Summary(), "leases_grow m3, watchers_grow m2");
  pages[1].watchers = 300;
  for (etcd::MemberMetrics& page : pages) page.leases_revoked += 3000;
  Pass(kFiveMinutes);
  pages[1].watchers = 20'000;  // an API server has moved to this member
  Pass(kFiveMinutes);
  EXPECT_EQ(Summary(), "");
}

TEST_F(Causes, MemoryAndDescriptorsRunOut) {
  pages[0].open_files = 1000;
  pages[1].heap_limit_bytes = 52e6;
  Pass(kOneReading);
  EXPECT_EQ(Summary(), "descriptors_low m1, memory_low m2");
}

TEST_F(Causes, SteepMemoryGrowthBeforeARestartSuggestsAnOomKill) {
  Pass(kTwoReadings, [&] { pages[2].resident_bytes += 500e6; });
  EXPECT_EQ(Summary(), "");
  pages[2] = testing::MakeMetrics(3);
  pages[2].started = ToUnixSeconds(view.started);
  Pass(kOneReading);
  ExpectWorst("memory_low m3", {"OOM"});
  EXPECT_EQ(verdict.findings.at(0).alert, "") << "an orderly restart looks the same";
}

TEST_F(Causes, ClockSkewOnAllMembersIsBlamedOnThisHost) {
  clock_offsets = {Seconds(-600), Seconds(-600), Seconds(-600)};
  Pass(kOneReading);
  testing::Transcribe(Text());
}

TEST_F(Causes, UnreadableMetricsAreReportedAsDisabledChecks) {
  sends_page[0] = false;
  Pass(kOneReading);
  EXPECT_EQ(Summary(), "quota_unknown m1, metrics_unreadable m1");
  EXPECT_EQ(LevelName(verdict.findings.at(0).severity), "unknown");
  EXPECT_TRUE(verdict.Works(kMemberIds[1]));
}

TEST_F(Causes, MetricsOfAnotherMemberAreIgnored) {
  pages[0].member_id = kMemberIds[2];
  sync_seconds[0] = 2;
  Pass(kTwoReadings);
  EXPECT_EQ(Summary(), "quota_unknown m1, metrics_unreadable m1");
}

TEST_F(Causes, RestartsAreCounted) {
  const auto restart = [&] {
    pages[2] = testing::MakeMetrics(3);
    pages[2].started = ToUnixSeconds(view.started);
    Pass(Seconds(90));
  };
  for (int count = 0; count < 3; ++count) restart();
  EXPECT_EQ(Summary(), "");
  restart();
  ExpectWorst("restarts m3", {" 4 "});
  Pass(kFiveMinutes);
  EXPECT_EQ(Summary(), "");
}

TEST_F(Causes, ServersWithOneIdAndOtherNamesAreSeparate) {
  members = testing::MakeList(1);
  view = testing::MakeView(1, "3.5.21");
  view.endpoints.push_back(view.endpoints[0]);
  view.endpoints[1].endpoint.url = "https://10.0.0.12:2379";
  history = {};
  EXPECT_FALSE(DiagnoseNow().Has(Cause::kDuplicateMember)) << "a member may have two addresses";
  view.endpoints[1].member_list->value->at(0).name = "m2";
  EXPECT_TRUE(DiagnoseNow().Has(Cause::kDuplicateMember));
}

TEST_F(Causes, AMemberFailsIfOnlyExistingConnectionsWork) {
  sends_page[1] = false;
  Pass(kTwoReadings);
  MetricsHistory& readings = history.readings[view.endpoints[1].endpoint.url];
  readings.RecordPortState(true, view.began - kOneReading);
  readings.RecordPortState(true, view.began);
  verdict = DiagnoseNow();
  EXPECT_TRUE(Summary().starts_with("no_new_connections m2, no_tolerance")) << Summary();
}

TEST_F(Causes, WatchersFallBehind) {
  pages[0].slow_watchers = 0;
  Pass(kFiveMinutes);
  pages[0].slow_watchers = 7;
  Pass(kOneReading);
  EXPECT_EQ(Summary(), "") << "a watcher that begins in the past is behind for a moment";
  Pass(kFiveMinutes);
  EXPECT_EQ(Summary(), "watchers_behind m1");
}

TEST_F(Causes, ReconnectingWatchersAreNotALeak) {
  pages[1].watchers = 6000;
  Pass(kFiveMinutes);
  pages[1] = testing::MakeMetrics(2);
  pages[1].started = ToUnixSeconds(view.started);
  pages[1].watchers = 0;
  Pass(Seconds(60), [&] { pages[1].watchers += 2000; });
  EXPECT_EQ(Summary(), "");
}

TEST_F(Causes, PartitionsAreBlamedOnTheirCommonMember) {
  Partition(0, 2);
  Partition(1, 2);
  Pass(kTwoReadings);
  EXPECT_EQ(Summary(), "link_cut m3, no_tolerance");
  ExpectWorst("link_cut m3", {"m1", "m2"});
}

TEST_F(Causes, SlowLinksAreBlamedOnTheirCommonMember) {
  const auto slow_down = [&] {
    for (const std::size_t other : {0U, 1U}) {
      for (etcd::Durations* trips : {&pages.at(other).peers[kMemberIds[3]].round_trips,
                                     &pages[2].peers[kMemberIds.at(other + 1)].round_trips})
        *trips = {trips->count + 1, trips->seconds + 0.3, trips->slow + 1};
    }
  };
  Pass(kFiveMinutes, slow_down);
  EXPECT_EQ(Summary(), "link_slow m3");
  sync_seconds[2] = 0.3;
  Pass(kFiveMinutes, slow_down);
  EXPECT_EQ(Summary(), "processor_starved m3");
}

TEST_F(Causes, SlowReadsOnADistantMemberAreNotReported) {
  etcd::Durations& trips = pages[2].peers[kMemberIds[1]].round_trips;
  Pass(kFiveMinutes, [&] {
    trips = {trips.count + 1, trips.seconds + 0.062, 0};
    pages[2].slow_requests += 50;
  });
  EXPECT_EQ(Summary(), "");
}

TEST_F(Causes, AFollowerIsNotBlamedForReadsThatWaitForASlowerLeader) {
  Pass(kFiveMinutes, [&] {
    pages[0].slow_requests += 100;
    pages[2].slow_requests += 5;
  });
  EXPECT_EQ(Summary(), "slow_requests m1");
  Pass(kFiveMinutes, [&] {
    pages[0].slow_requests += 5;
    pages[2].slow_requests += 5;
  });
  EXPECT_EQ(Summary(), "slow_requests m3, slow_requests m1");
}

TEST_F(Causes, ADatabaseThatIsFullWithinAnHourIsReportedEarly) {
  for (etcd::MemberMetrics& page : pages) page.quota_bytes = 100e6;
  const auto grow = [&](std::int64_t bytes) {
    for (const std::size_t i : {0U, 1U, 2U})
      StatusOf(i).db_in_use_bytes = StatusOf(i).db_bytes += bytes;
  };
  grow(8'000'000);
  Pass(Seconds(900));
  EXPECT_EQ(Summary(), "") << "one large write is no trend";
  Pass(Seconds(360), [&] { grow(500'000); });
  ASSERT_FALSE(verdict.findings.empty());
  EXPECT_EQ(verdict.findings[0].alert, "EtcdDatabaseFilling");
  EXPECT_TRUE(testing::HasParts(Text(), {"31 min"}));
  EXPECT_TRUE(verdict.findings[0].advice.Format().starts_with("run `etcd-warden keys top --live"));

  for (const std::size_t i : {0U, 1U, 2U}) StatusOf(i).db_bytes = 110'000'000;
  Pass(Seconds(60), [&] {
    for (const std::size_t i : {0U, 1U, 2U}) StatusOf(i).db_in_use_bytes += 500'000;
  });
  EXPECT_FALSE(testing::HasParts(Text(), {"growth"})) << "a full database needs no forecast";
}

TEST_F(Causes, ALargerDatabaseWithTheSameKeysIsNotReported) {
  for (std::size_t i = 0; i < 3; ++i) {
    StatusOf(i).db_bytes = StatusOf(i).db_in_use_bytes = i == 1 ? 110'000'000 : 54'000'000;
    pages.at(i).keys = 52'000;
    pages.at(i).compact_revision = 9;
  }
  Pass(kOneReading);
  EXPECT_EQ(Summary(), "");
  pages[1].keys = 104'000;
  Pass(kOneReading);
  EXPECT_EQ(Summary(), "size_skew m2");
  EXPECT_EQ(verdict.findings[0].alert, "EtcdDatabaseSizeSkew");
  sends_page[1] = false;
  Pass(kOneReading);
  EXPECT_TRUE(verdict.Has(Cause::kSizeSkew));
  EXPECT_EQ(WorstOf(verdict.findings), Severity::kNotChecked) << "the number of keys is unknown";
}

TEST_F(Causes, TheLimitsCanBeChanged) {
  sync_seconds[2] = 0.15;
  Pass(kTwoReadings);
  EXPECT_EQ(Summary(), "disk_slow m3");
  limits.mean_sync = Milliseconds(200);
  Pass(kOneReading);
  EXPECT_EQ(Summary(), "");
}

}  // namespace
}  // namespace warden::diagnosis
