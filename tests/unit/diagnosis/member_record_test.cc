// Tests the record of what is unusual about a member, and the notifications that quote it.
#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

#include "exporter/base/text.h"
#include "tests/unit/diagnosis/pager.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/incident.h"

namespace warden::diagnosis {
namespace {

using testing::HasParts;
using testing::kMemberIds;
using Texts = std::vector<std::string>;

constexpr Seconds kScrape{15};
constexpr Seconds kOneMinute{60};

class Records : public ::testing::Test, public testing::Incident {
 protected:
  Records() { Pass(5 * kOneMinute); }

  // Like Pass(), but also evaluates the alerts.
  void Run(
      Seconds span, const std::function<void()>& change = [] {}) {
    for (; span > Seconds(0); span -= kScrape) {
      Pass(kScrape, change);
      pager_.Evaluate(history.incidents, view.started);
    }
  }
  const std::vector<testing::Pager::Notification>& sent() const { return pager_.sent(); }
  std::string ListSent() const { return pager_.ListSent(); }

  Finding Find(Cause cause) const {
    const auto found = std::ranges::find(verdict.findings, cause, &Finding::cause);
    return found == verdict.findings.end() ? Finding() : *found;
  }
  void ProbeM3(double seconds) { Probe(2, seconds); }
  // All links of the member with this index take `seconds`, and the others are fast.
  void Probe(std::size_t slow, double seconds) {
    for (std::size_t from = 0; from < pages.size(); ++from) {
      for (auto& [id, peer] : pages.at(from).peers) {
        const double trip = from == slow || id == kMemberIds.at(slow + 1) ? seconds : 0.001;
        etcd::Durations& trips = peer.round_trips;
        trips = {trips.count + 1, trips.seconds + trip, trips.slow + (trip > 0.15 ? 1 : 0)};
      }
    }
  }
  // m3 keeps replying to the heartbeats of m1, but gets no entries.
  void StarveM3(std::size_t slow) {
    Pass(kOneMinute, [&] { Probe(slow, 0.25); });
    testing::FailRead(view.endpoints[2]);
    sync_seconds[2] = 0;
    view.endpoints[2].status.value->raft_applied_index -= 70;
    Run(kOneMinute, [&] {
      Probe(slow, 0.25);
      pages[2].peers[kMemberIds[1]].sent_bytes += 7000;
      pages[0].peers[kMemberIds[3]].received_bytes += 7000;
    });
  }
  void StartTerm(std::uint64_t term) {
    for (etcd::EndpointView& each : view.endpoints) each.status.value->raft_term = term;
  }
  void RestartM3() {
    StartAll();
    pages[2] = testing::MakeMetrics(3);
    pages[2].started = ToUnixSeconds(view.started);
  }

 private:
  testing::Pager pager_;
};

TEST_F(Records, NothingIsUnusualInAHealthyCluster) {
  Pass(60 * kOneMinute, [&] { ProbeM3(0.001); });
  EXPECT_EQ(verdict.ListMostUnusual(), Texts());
}

TEST_F(Records, LatencyIsJudgedOnlyAfterFourMinutesOfSamples) {
  EXPECT_TRUE(verdict.is_latency_judged);
  history = {};
  Pass(3 * kOneMinute);
  EXPECT_FALSE(verdict.is_latency_judged);
  Pass(2 * kOneMinute);
  EXPECT_TRUE(verdict.is_latency_judged);
}

TEST_F(Records, ALoginStormIsShownWithoutAFinding) {
  pages[1].cpu_seconds = 0;
  Pass(kOneMinute, [&] {
    pages[1].calls["Authenticate"].all += 180;
    pages[1].cpu_seconds += 14;
  });
  EXPECT_TRUE(verdict.findings.empty());
  ASSERT_FALSE(verdict.unusual.empty());
  EXPECT_EQ(verdict.ListMostUnusual().at(0), "m2 serves 12 Authenticate calls/s (peers 0)");
}

TEST_F(Records, ALevelThatAllMembersShareIsComparedWithThePast) {
  sync_seconds = {0.08, 0.08, 0.08};
  Pass(20 * kOneMinute);
  ASSERT_EQ(verdict.unusual.size(), 1U);
  EXPECT_TRUE(HasParts(verdict.unusual[0].text, {"80 ms for a WAL fsync", "usually 3 ms"}));
  Pass(60 * kOneMinute);
  EXPECT_EQ(verdict.ListMostUnusual(), Texts()) << "it has become the usual level";
}

TEST_F(Records, TheFactsOutlastTheMember) {
  pages[2].resident_bytes = 900e6;
  Pass(10 * kOneMinute);
  Stop(2);
  Run(3 * kOneMinute);
  ASSERT_EQ(ListSent(), "EtcdMemberUnreachable warning");
  EXPECT_EQ(sent()[0].alert.message.unusual,
            Texts{"m3 uses 900 MB of memory when last measured (peers 100 MB)"});
}

TEST_F(Records, APageWithoutACauseStatesTheLagAndTheRoundTrips) {
  Pass(kOneMinute, [&] { ProbeM3(0.8); });
  testing::FailRead(view.endpoints[2]);
  view.endpoints[2].status.value->raft_applied_index -= 2063;
  Run(kOneMinute, [&] { ProbeM3(0.8); });
  ASSERT_EQ(ListSent(), "EtcdMemberNotWorking critical");
  const AlertCandidate& alert = sent()[0].alert;
  EXPECT_EQ(alert.likely_cause, Cause::kReadFails);
  EXPECT_TRUE(HasParts(alert.message.summary, {"2063 entries behind", "its CPU or network"}));
  EXPECT_TRUE(HasParts(Join(alert.message.unusual, "; "),
                       {"m3 is 2100 entries behind", "m3 has peer round trips of 800 ms"}));
}

TEST_F(Records, AFollowerOfASlowLeaderPointsToTheLeader) {
  StarveM3(0);
  ASSERT_EQ(ListSent(), "EtcdMemberNotWorking critical");
  const AlertCandidate& alert = sent()[0].alert;
  EXPECT_EQ(alert.likely_cause, Cause::kLinkSlow);
  EXPECT_TRUE(HasParts(alert.message.summary, {"no entries", "its leader m1", "250 ms"}));
  EXPECT_TRUE(HasParts(alert.message.first_step, {"network of m1"}));
}

TEST_F(Records, MissingEntriesOnALossyLinkAreNotBlamedOnTheMtu) {
  StarveM3(2);
  ASSERT_EQ(ListSent(), "EtcdMemberNotWorking critical");
  EXPECT_EQ(sent()[0].alert.likely_cause, Cause::kReadFails);
  EXPECT_TRUE(HasParts(sent()[0].alert.message.first_step, {"CPU", "disks", "network"}));
}

TEST_F(Records, MetricsThatBeginToTimeOutSuggestTheNetworkCpuAndDisk) {
  testing::FailRead(view.endpoints[2]);
  view.began += kScrape;
  const std::string& url = view.endpoints[2].endpoint.url;
  history.readings[url].Add({.finished = view.began,
                             .url = url + "/metrics",
                             .metrics = Status(Code::kDeadlineExceeded, "timed out"),
                             .is_at_client_port = true,
                             .was_connected = true});
  verdict = DiagnoseNow();
  EXPECT_TRUE(HasParts(Find(Cause::kReadFails).advice.Format(), {"MTU", "CPU", "disk"}));
  EXPECT_FALSE(HasParts(Find(Cause::kReadFails).found, {"responds slowly"}));
  EXPECT_FALSE(HasParts(Find(Cause::kMetricsUnreadable).advice.Format(), {"member_metrics"}));
}

TEST_F(Records, ElectionsNameTheFlappingMemberAndNotTheLeader) {
  for (std::uint64_t term = 100; term < 106; ++term) {
    Stop(2);
    Run(kScrape);
    StartAll();
    StartTerm(term);
    Run(kScrape);
  }
  ASSERT_EQ(ListSent(), "EtcdFrequentLeaderChanges warning");
  const AlertMessage& message = sent()[0].alert.message;
  EXPECT_TRUE(HasParts(message.summary, {"m3 dropped out"}));
  EXPECT_TRUE(HasParts(message.first_step, {"m3", "--pre-vote"}));
  EXPECT_FALSE(HasParts(message.summary + message.first_step, {"m1"}));
}

TEST_F(Records, CallsThatFailInElectionsPageForTheFlappingMember) {
  etcd::CallMetrics& calls = pages[1].calls["Range"];
  Run(5 * kOneMinute, [&] { calls.all += 100; });
  const auto serve = [&] { calls = {.all = calls.all + 100, .failed = calls.failed + 10}; };
  for (std::uint64_t term = 100; term < 130; ++term) {
    Stop(2);
    Run(kScrape, serve);
    StartAll();
    StartTerm(term);
    Run(kScrape, serve);
  }
  ASSERT_EQ(ListSent(), "EtcdFrequentLeaderChanges warning, EtcdMemberAtRisk critical");
  const AlertCandidate& page = sent()[1].alert;
  EXPECT_EQ(page.member, "m3");
  EXPECT_TRUE(HasParts(page.message.evidence, {"m2", "Range calls"}));
}

TEST_F(Records, AFlappingMemberIsReportedWithoutElections) {
  for (int round = 0; round < 20; ++round) {
    Stop(2);
    Run(kScrape);
    StartAll();
    Run(kScrape);
  }
  ASSERT_EQ(ListSent(), "EtcdMemberAtRisk warning");
  EXPECT_EQ(sent()[0].alert.member, "m3");
  EXPECT_EQ(sent()[0].alert.cause, "flapping");
  Run(6 * kOneMinute);
  EXPECT_TRUE(verdict.findings.empty());
}

TEST_F(Records, ACrashLoopKeepsTheOomSuspicionAndLeadsWithIt) {
  Run(kOneMinute, [&] { pages[2].resident_bytes += 200e6; });
  for (int round = 0; round < 30; ++round) {
    Stop(2);
    Run(kScrape);
    EXPECT_TRUE(verdict.Has(Cause::kMemoryLow)) << round;
    RestartM3();
    Run(2 * kScrape);
  }
  ASSERT_FALSE(sent().empty());
  for (const auto& [alert, at] : sent()) {
    EXPECT_TRUE(HasParts(alert.message.summary, {"m3", "OOM"}));
    EXPECT_TRUE(HasParts(alert.message.first_step, {"Out of memory"}));
  }
  Run(16 * kOneMinute);
  EXPECT_FALSE(verdict.Has(Cause::kMemoryLow));
}

TEST_F(Records, WatchTrafficIsNotBlamedOnExpensiveReads) {
  pages[0].watch_events = 0;
  Pass(5 * kOneMinute);
  Pass(kOneMinute, [&] {
    pages[0].slow_requests += 5;
    pages[0].ranges += 5;
    pages[0].sent_bytes += 20e6;
    pages[0].watch_events += 60'000;
  });
  EXPECT_FALSE(verdict.Has(Cause::kExpensiveRequests));
  EXPECT_TRUE(HasParts(Join(verdict.ListMostUnusual(), "; "), {"m1 sends 4000 watch events/s"}));
}

TEST_F(Records, ExpensiveReadsOutlastAShortLull) {
  Pass(kOneMinute, [&] {
    pages[0].slow_requests += 10;
    pages[0].ranges += 10;
    pages[0].sent_bytes += 40e6;
  });
  Pass(kScrape);
  EXPECT_TRUE(verdict.Has(Cause::kExpensiveRequests));
  Pass(kOneMinute);
  EXPECT_FALSE(verdict.Has(Cause::kExpensiveRequests));
}

TEST_F(Records, OneSlowProbeBetweenHealthyMembersDoesNotBlameThem) {
  pages[0].peers[kMemberIds[2]].round_trips.slow = 1;
  Pass(3 * kOneMinute, [&] { ProbeM3(0.5); });
  ASSERT_EQ(verdict.findings.size(), 1U);
  EXPECT_EQ(verdict.findings[0].member, "m3");
}

TEST_F(Records, ASingleSlowLinkIsReportedOnTheEndWithSlowReads) {
  view.endpoints[2].read->duration = Milliseconds(500);
  Pass(3 * kOneMinute, [&] {
    etcd::Durations& trips = pages[0].peers[kMemberIds[3]].round_trips;
    trips = {trips.count + 1, trips.seconds + 0.5, trips.slow + 1};
  });
  EXPECT_EQ(Find(Cause::kLinkSlow).member, "m3");
}

TEST_F(Records, AFollowerIsNotBlamedForItsSlowLinkToAnOverloadedLeader) {
  for (etcd::EndpointView& each : view.endpoints) each.read->duration = Milliseconds(500);
  Run(15 * kOneMinute, [&] {
    etcd::Durations& trips = pages[2].peers[kMemberIds[1]].round_trips;
    trips = {trips.count + 1, trips.seconds + 0.2, trips.slow + 1};
    pages[0].slow_requests += 100;
    pages[2].slow_requests += 1;
  });
  ASSERT_EQ(ListSent(), "EtcdPeerRoundTripSlow warning");
  EXPECT_EQ(sent()[0].alert.member, "m1");
}

TEST_F(Records, SlowCommitsAreANoteUntilClientsFeelThem) {
  const auto compact = [&] {
    pages[0].commits.slow += 1;
    pages[0].compact_revision += 1;
  };
  Run(20 * kOneMinute, compact);
  EXPECT_EQ(Find(Cause::kDiskSlow).severity, Severity::kNote);
  EXPECT_TRUE(HasParts(Find(Cause::kDiskSlow).found, {"compaction"}));
  EXPECT_EQ(ListSent(), "");
  Run(20 * kOneMinute, [&] {
    compact();
    pages[0].slow_requests += 5;
  });
  EXPECT_EQ(ListSent(), "EtcdBackendCommitSlow warning");
}

TEST_F(Records, SlowProbesAreANoteUntilReadsAreSlowToo) {
  Run(20 * kOneMinute, [&] { ProbeM3(0.5); });
  EXPECT_EQ(Find(Cause::kLinkSlow).severity, Severity::kNote);
  EXPECT_EQ(ListSent(), "");
  view.endpoints[2].read->duration = Milliseconds(500);
  Run(11 * kOneMinute, [&] { ProbeM3(0.5); });
  ASSERT_EQ(ListSent(), "EtcdPeerRoundTripSlow warning");
  EXPECT_TRUE(HasParts(sent()[0].alert.message.summary, {"m3", "its CPU or its network"}));
}

}  // namespace
}  // namespace warden::diagnosis
