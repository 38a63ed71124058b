// Tests how endpoints are matched to members, also when a command uses the daemon's readings.
#include <gtest/gtest.h>

#include <algorithm>

#include "exporter/diagnosis/shared_readings.h"
#include "exporter/etcd/discovery.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/incident.h"

namespace warden::diagnosis {
namespace {

using etcd::Reason;
using testing::FailStatus;
using testing::kMemberIds;

class Roster : public ::testing::Test, public testing::Incident {
 protected:
  void AddDeadEndpoint() {
    view.endpoints.push_back(testing::MakeEndpoint(4, "3.5.21", {}));
    FailStatus(view.endpoints.back(), Reason::kConnect);
  }

  // The verdict of a command that has received the history as JSON.
  Verdict DiagnoseShared(const FailedStatusCalls& calls = {}) const {
    const SharedReadings sent{
        .members = members, .trends = history, .failed_calls = calls, .view = view};
    const auto got = ReadRecord<SharedReadings>(*ParseJson(WriteRecord(sent).dump()));
    EXPECT_EQ(got.status().message(), "");
    return Diagnose({.view = got->view,
                     .members = &got->members,
                     .history = &got->trends,
                     .daemon_calls = &got->failed_calls});
  }
};

TEST_F(Roster, AnUnreachableMemberWithTwoAddressesHasOneEntry) {
  FailStatus(view.endpoints[2], Reason::kConnect);
  view.endpoints[2].discovered = true;
  AddDeadEndpoint();
  verdict = Diagnose({.view = view});
  EXPECT_EQ(verdict.members.size(), 3U);
  EXPECT_FALSE(verdict.IsHealthy());
  EXPECT_NE(verdict.findings.back().found.find("10.0.0.14"), std::string::npos) << "may be a typo";
  EXPECT_EQ(verdict.Find(kMemberIds[3])->Host(), "10.0.0.13");
  view.endpoints.erase(view.endpoints.begin() + 2);
  EXPECT_EQ(Diagnose({.view = view}).members.size(), 3U) << "also without discovery";
}

TEST_F(Roster, ALoginErrorFromASharedAddressIsAttributedToNoMember) {
  view.endpoints.push_back(testing::MakeEndpoint(4, "3.5.21", {}));
  FailStatus(view.endpoints.back(), Reason::kUnauthenticated);
  for (etcd::Member& member : members)
    member.client_urls.push_back(view.endpoints.back().endpoint.url);
  FailStatus(view.endpoints[0], Reason::kConnect);
  verdict = Diagnose({.view = view, .members = &members});
  EXPECT_EQ(verdict.Find(kMemberIds[1])->state, MemberState::kUnreachable);
  EXPECT_EQ(verdict.voters_answering, 2);
  EXPECT_TRUE(verdict.Has(Cause::kUserRefused));

  view.endpoints.erase(view.endpoints.begin(), view.endpoints.begin() + 2);
  verdict = Diagnose({.view = view, .members = &members});
  EXPECT_EQ(verdict.voters_answering, 1);
  EXPECT_EQ(verdict.Find(kMemberIds[2])->state, MemberState::kUnknown) << "it was not queried";
}

TEST_F(Roster, AnEndpointWithoutAMemberIdIsNotCalledADifferentMember) {
  view.endpoints.pop_back();
  AddDeadEndpoint();
  view.endpoints.push_back(testing::MakeEndpoint(1, "3.5.21", {}));
  etcd::EndpointView& service = view.endpoints.back();
  service.endpoint.url = "http://etcd.example:2379";
  FailStatus(service, Reason::kUnauthenticated);
  for (etcd::Member& member : members) member.client_urls = {service.endpoint.url};

  verdict = Diagnose({.view = view, .members = &members});
  const auto finding = std::ranges::find(verdict.findings, Cause::kNoConnection, &Finding::cause);
  ASSERT_NE(finding, verdict.findings.end());
  EXPECT_NE(finding->found.find("an endpoint that is down"), std::string::npos) << finding->found;
}

TEST_F(Roster, ANewMemberIsNotBlamedForTheAddressOfItsPredecessor) {
  view.endpoints.pop_back();
  Pass(Seconds(15));
  AddDeadEndpoint();
  const auto state_in = [](const Verdict& each) { return each.Find(kMemberIds[3])->state; };
  EXPECT_EQ(state_in(Diagnose({.view = view, .discovers = true})), MemberState::kUnknown);
  EXPECT_EQ(state_in(DiagnoseNow()), MemberState::kUnknown) << "its peers are connected to it";
  EXPECT_EQ(state_in(Diagnose({.view = view})), MemberState::kUnreachable);
}

TEST_F(Roster, TheAddressOfARemovedMemberIsOnlyAWarningWithDiscovery) {
  AddDeadEndpoint();
  verdict = Diagnose({.view = view, .discovers = true});
  EXPECT_TRUE(verdict.IsHealthy());
  EXPECT_EQ(WorstOf(verdict.findings), Severity::kWarning);
  EXPECT_FALSE(Diagnose({.view = view}).IsHealthy());
}

TEST_F(Roster, ARenamedMemberKeepsItsEvents) {
  testing::FailRead(view.endpoints[1]);
  Pass(Seconds(45));
  const std::size_t events = history.incidents.incidents().at(0).events.size();
  for (etcd::Member& member : members) member.name += "-new";
  Pass(Seconds(15));
  EXPECT_EQ(history.incidents.incidents().at(0).events.size(), events);
}

TEST_F(Roster, TheLastMemberOfARebuiltClusterIsNotForeign) {
  view.endpoints[2].status.value->cluster_id = testing::kForeignClusterId;
  view.endpoints[2].status.value->leader_id = 0;
  FailStatus(view.endpoints[0], Reason::kConnect);
  EXPECT_TRUE(DiagnoseNow().Has(Cause::kWrongCluster)) << "the old cluster still answers";
  FailStatus(view.endpoints[1], Reason::kConnect);
  EXPECT_FALSE(DiagnoseNow().Has(Cause::kWrongCluster));
  EXPECT_TRUE(DiagnoseNow().Has(Cause::kNoQuorum));
  testing::SetList(view, {testing::MakeMember(3)});
  EXPECT_TRUE(DiagnoseNow().Has(Cause::kWrongCluster)) << "it does not list the other endpoints";
}

TEST_F(Roster, SharedReadingsGiveTheSameFindings) {
  const std::vector<std::function<void()>> faults = {
      [&] { pages[1].watchers += 5000; },
      [&] { pages[0].peers[kMemberIds[2]].send_failures += 50; },
      [&] { pages[0].calls["Put"].failed = pages[0].calls["Put"].all += 100; },
      [&] { sync_seconds[2] = 2; },
      [&] { pages[1].started += 15; },
      [&] { ++view.endpoints[0].status.value->raft_term; },
      [&] {
        view.endpoints[0].status.value->db_bytes =
            view.endpoints[0].status.value->db_in_use_bytes += 40'000'000;
      },
      [&] { clock_offsets[0] = Seconds(-40); },
      [&] { sends_page[0] = false; }};
  for (const auto& fault : faults) {
    Pass(Seconds(360), fault);
    EXPECT_FALSE(verdict.findings.empty());
    EXPECT_TRUE(DiagnoseShared().findings == DiagnoseNow().findings)
        << FirstProblem(verdict.findings);
  }
}

TEST_F(Roster, ACommandUsesTheDaemonsConnections) {
  Pass(Seconds(30));
  view.began += Seconds(20);
  const std::string url = view.endpoints[1].endpoint.url;
  EXPECT_TRUE(DiagnoseShared({{url, {"refused"}}}).Has(Cause::kNoConnection));
  FailStatus(view.endpoints[1]);
  EXPECT_TRUE(DiagnoseShared({{url, {"late", true}}}).Has(Cause::kApplyStuck));
  history.readings[url].RecordPortState(true, view.began - Seconds(15));
  history.readings[url].RecordPortState(true, view.began);
  EXPECT_TRUE(DiagnoseShared().Has(Cause::kNoNewConnections));
}

// Every member advertises 0.0.0.0, and only the endpoint of member 1 is configured.
class UnspecifiedRoster : public Roster {
 protected:
  static constexpr const char* kUrl = "https://0.0.0.0:2379";

  UnspecifiedRoster() {
    for (etcd::Member& member : members) member.client_urls = {kUrl};
    testing::SetList(view, members);
  }

  Finding FindingOf(int n) const {
    const auto found = std::ranges::find(verdict.findings, kMemberIds.at(n), &Finding::member_id);
    return found == verdict.findings.end() ? Finding() : *found;
  }
};

TEST_F(UnspecifiedRoster, AMemberThatIsDownIsFoundAtTheHostOfItsPeerUrl) {
  const std::vector<config::Endpoint> configured = {view.endpoints[0].endpoint};
  const auto discovered = etcd::DiscoveredEndpoints(members, configured);
  ASSERT_EQ(discovered.size(), 2U);
  for (std::size_t i = 0; i < discovered.size(); ++i) {
    EXPECT_EQ(discovered[i].url, view.endpoints[i + 1].endpoint.url);
    view.endpoints[i + 1].discovered = true;
  }
  FailStatus(view.endpoints[2], Reason::kConnect);
  verdict = Diagnose({.view = view, .discovers = true});
  EXPECT_EQ(verdict.members.size(), 3U);
  EXPECT_EQ(verdict.voters_working, 2);
  EXPECT_EQ(verdict.Find(kMemberIds[3])->endpoint, discovered[1].url);
  EXPECT_EQ(FindingOf(3).alert, "EtcdMemberUnreachable");
}

TEST_F(UnspecifiedRoster, AnAlertNamesTheAddressThatWasDialed) {
  Pass(Seconds(60));
  Stop(2);
  Pass(Seconds(60));
  const auto& incidents = history.incidents.incidents();
  ASSERT_EQ(incidents.size(), 1U);
  EXPECT_EQ(incidents[0].alerts.at(0).address, view.endpoints[2].endpoint.url);
}

TEST_F(UnspecifiedRoster, DiscoveryLeavesOutASingleMemberAndPlaintext) {
  const std::vector<config::Endpoint> configured = {view.endpoints[0].endpoint};
  EXPECT_TRUE(etcd::DiscoveredEndpoints({members[0]}, {}).empty());
  for (etcd::Member& member : members) member.client_urls = {"http://0.0.0.0:2379"};
  EXPECT_TRUE(etcd::DiscoveredEndpoints(members, configured).empty());
}

TEST_F(UnspecifiedRoster, DiscoveryIsNotAdvisedWhenItIsOn) {
  view.endpoints.resize(1);
  verdict = Diagnose({.view = view});
  const Remedy without_discovery = FindingOf(2).advice;
  verdict = Diagnose({.view = view, .discovers = true});
  EXPECT_EQ(FindingOf(2).cause, Cause::kNotCovered);
  EXPECT_FALSE(FindingOf(2).advice == without_discovery);
}

TEST_F(UnspecifiedRoster, TheLocalMemberIsNotCalledADifferentMember) {
  view.endpoints.resize(1);
  view.endpoints[0].endpoint.url = kUrl;
  AddDeadEndpoint();
  AddDeadEndpoint();
  verdict = Diagnose({.view = view});
  EXPECT_TRUE(testing::HasParts(FindingOf(3).found, {"an endpoint that is down"}));
}

// As on k0s, only the local member can be queried.
class LoopbackRoster : public Roster {
 protected:
  static constexpr Seconds kScrape{15};

  LoopbackRoster() {
    Pass(2 * kScrape);
    for (etcd::Member& member : members) member.client_urls = {"https://127.0.0.1:2379"};
    view.endpoints.resize(1);
    testing::SetList(view, members);
  }
};

TEST_F(LoopbackRoster, AMemberThatServesOnlyLoopbackIsJudgedByItsPeers) {
  const auto state = [&] { return DiagnoseNow().Find(kMemberIds[3])->state; };
  EXPECT_EQ(state(), MemberState::kUnknown) << "a connection alone proves nothing";
  Pass(kScrape, [&] { pages[0].peers[kMemberIds[3]].received_bytes += 7000; });
  EXPECT_EQ(state(), MemberState::kWorks);
  history = {};
  EXPECT_FALSE(DiagnoseNow().IsHealthy());
  EXPECT_EQ(state(), MemberState::kUnknown);
  EXPECT_FALSE(DiagnoseNow().IsToleranceKnown());
}

TEST_F(LoopbackRoster, ALoopbackMemberThatStopsReplyingToTheLeaderIsDown) {
  const auto state_after = [&](double reply_bytes) {
    Pass(kScrape, [&] {
      pages[0].peers[kMemberIds[2]].received_bytes += 7000;
      pages[0].peers[kMemberIds[3]].sent_bytes += 7000;
      pages[0].peers[kMemberIds[3]].received_bytes += reply_bytes;
    });
    return verdict.Find(kMemberIds[3])->state;
  };
  EXPECT_EQ(state_after(7000), MemberState::kWorks);
  ++pages[0].leader_changes;
  EXPECT_EQ(state_after(0), MemberState::kUnknown) << "the leader may have just been elected";
  EXPECT_EQ(state_after(0), MemberState::kUnreachable);
  EXPECT_EQ(verdict.FailureTolerance(), 0);
  EXPECT_EQ(state_after(7000), MemberState::kWorks);
}

TEST_F(LoopbackRoster, AFollowerNoticesASilentFollowerAndNeverCallsItHealthy) {
  view.endpoints[0].status.value->leader_id = kMemberIds[2];
  // A scrape interval has nine heartbeats on each of a peer's two streams, give or take one.
  const auto state_after = [&](double heartbeats_received) {
    constexpr double kHeartbeatBytes = 30;
    Pass(kScrape, [&] {
      pages[0].peers[kMemberIds[3]].sent_bytes += 18 * kHeartbeatBytes;
      pages[0].peers[0].received_bytes += heartbeats_received * kHeartbeatBytes;
    });
    EXPECT_TRUE(verdict.Works(kMemberIds[2]));
    return verdict.Find(kMemberIds[3])->state;
  };
  EXPECT_EQ(state_after(32), MemberState::kUnknown);
  EXPECT_FALSE(verdict.IsToleranceKnown());
  EXPECT_TRUE(verdict.IsHealthy());
  for (const Finding& each : verdict.findings) EXPECT_EQ(each.alert, "");

  EXPECT_EQ(state_after(20), MemberState::kUnreachable);
  EXPECT_EQ(verdict.findings.at(0).alert, "EtcdMemberUnreachable");
  EXPECT_FALSE(DiagnoseShared().IsHealthy());

  ++pages[0].leader_changes;
  EXPECT_EQ(state_after(20), MemberState::kUnknown) << "either peer may have been the silent one";
  EXPECT_EQ(state_after(0), MemberState::kUnknown) << "the metric is missing";
}

TEST_F(LoopbackRoster, AFailingLocalMemberIsNamedIfTheOthersServeOnlyLoopback) {
  testing::FailRead(view.endpoints[0], Reason::kNoLeader);
  Pass(kScrape);
  const auto quorum = std::ranges::find(verdict.findings, Cause::kNoQuorum, &Finding::cause);
  ASSERT_NE(quorum, verdict.findings.end());
  EXPECT_EQ(quorum->severity, Severity::kError);
  EXPECT_TRUE(testing::HasParts(quorum->found, {"m1"}));
  EXPECT_FALSE(quorum->advice.empty());
}

}  // namespace
}  // namespace warden::diagnosis
