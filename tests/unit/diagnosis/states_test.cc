// Tests the member states and the quorum that are derived from a single view.
#include <gtest/gtest.h>

#include <fstream>
#include <iterator>
#include <string>

#include "exporter/base/text.h"
#include "exporter/diagnosis/data_loss.h"
#include "exporter/diagnosis/diagnose.h"
#include "exporter/diagnosis/endpoints.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/transcript.h"
#include "tests/unit/support/view_builder.h"

namespace warden::diagnosis {
namespace {

using etcd::Reason;
using testing::FailRead;
using testing::FailStatus;
using testing::kMemberIds;
using testing::MakeEndpoint;
using testing::MakeList;

class States : public ::testing::Test {
 protected:
  Verdict Now() const { return Diagnose({.view = view_}); }

  // The state and the causes of the member with this name or endpoint.
  std::string Of(const std::string& label) const {
    const Verdict verdict = Now();
    for (const MemberVerdict& member : verdict.members) {
      if (member.Label() != label) continue;
      std::vector<std::string> causes;
      for (const Finding& each : verdict.findings) {
        if (each.key() == member.key() && each.severity >= Severity::kWarning)
          causes.emplace_back(CauseName(each.cause));
      }
      EXPECT_EQ(member.faults.size(), causes.size()) << label;
      return std::string(StateName(member.state)) + ": " + Join(causes, "; ");
    }
    return "no such member";
  }
  std::string FaultsOf(std::size_t member) const {
    return Join(Now().Find(kMemberIds.at(member))->faults, "; ");
  }
  etcd::MemberStatus& StatusOf(std::size_t index) { return *view_.endpoints[index].status.value; }

  etcd::ClusterView view_ = testing::MakeView();
};

TEST_F(States, AHealthyClusterHasNoFinding) {
  const Verdict verdict = Now();
  EXPECT_TRUE(verdict.findings.empty());
  EXPECT_EQ(verdict.has_quorum, true);
  EXPECT_EQ(verdict.FailureTolerance(), 1);
  EXPECT_EQ(verdict.leader_id, kMemberIds[1]);
}

TEST_F(States, AMemberThatRespondsButFailsReadsIsNotWorking) {
  FailRead(view_.endpoints[1]);
  EXPECT_EQ(Of("m2"), "fails: read_fails");
  EXPECT_TRUE(testing::HasParts(FaultsOf(2), {"3 s", " 2"}));
  EXPECT_EQ(Now().voters_answering, 3);
  EXPECT_EQ(Now().FailureTolerance(), 0);
}

TEST_F(States, ALeaderOfAnOlderTermIsIgnored) {
  FailRead(view_.endpoints[0]);
  for (const std::size_t index : {1U, 2U}) {
    StatusOf(index).leader_id = kMemberIds[2];
    StatusOf(index).raft_term = 8;
  }
  const Verdict verdict = Now();
  EXPECT_FALSE(verdict.Find(kMemberIds[1])->is_leader);
  EXPECT_TRUE(verdict.Find(kMemberIds[2])->is_leader);
  EXPECT_FALSE(verdict.Has(Cause::kSplitView));
}

TEST_F(States, TheTermOfAMemberWithoutALeaderDoesNotCount) {
  StatusOf(2).leader_id = 0;
  StatusOf(2).raft_term = 90;
  EXPECT_TRUE(Now().Find(kMemberIds[1])->is_leader);
  EXPECT_TRUE(Now().Has(Cause::kNoLeader));
}

TEST_F(States, AnInconclusiveReadMakesTheStateUnknown) {
  view_.endpoints[0].read.reset();
  FailRead(view_.endpoints[1], Reason::kCanceled);
  FailRead(view_.endpoints[2]);
  view_.endpoints[2].read->duration = Milliseconds(200);
  EXPECT_EQ(Of("m1"), "unknown: read_unknown");
  testing::Transcribe(FaultsOf(1));
  EXPECT_EQ(Of("m2"), "unknown: read_unknown");
  EXPECT_TRUE(testing::HasParts(FaultsOf(2), {"read: canceled"}));
  EXPECT_EQ(Of("m3"), "unknown: read_unknown");
  testing::Transcribe(FaultsOf(3));
  EXPECT_EQ(Now().has_quorum, std::nullopt);
  EXPECT_EQ(Now().voters_working, 0);
  EXPECT_FALSE(Now().Has(Cause::kNoQuorum));
}

TEST_F(States, ConnectionHandshakeAndCallFailuresHaveDistinctCauses) {
  const auto cause_of = [&](Reason reason, bool is_connected) {
    FailStatus(view_.endpoints[1], reason);
    view_.endpoints[1].is_connected = is_connected;
    return CauseName(Now().findings.front().cause);
  };
  EXPECT_EQ(cause_of(Reason::kConnect, false), "no_connection");
  EXPECT_EQ(cause_of(Reason::kTimeout, false), "no_connection");
  EXPECT_EQ(cause_of(Reason::kTls, false), "handshake_refused");
  EXPECT_EQ(cause_of(Reason::kTimeout, true), "call_hangs");
}

TEST_F(States, ALaggingMemberIsNotDataLoss) {
  const DataMark before = MarkOf(Now(), view_.started).value();
  for (const std::size_t lagging : {0U, 1U, 2U}) {
    view_ = testing::MakeView();
    StatusOf(lagging).revision -= 100;
    StatusOf(lagging).raft_index = StatusOf(lagging).raft_applied_index -= 100;
    EXPECT_FALSE(FindLoss(before, MarkOf(Now(), view_.started).value())) << lagging;
  }
  StatusOf(0).revision = StatusOf(1).revision = StatusOf(2).revision;
  EXPECT_TRUE(FindLoss(before, MarkOf(Now(), view_.started).value()));
}

TEST_F(States, OnlyAQuorumOverrulesTheAlarmOfAnUnhealthyMember) {
  StatusOf(2).alarms = {{kMemberIds[3], etcd::AlarmType::kCorrupt}};
  FailRead(view_.endpoints[2]);
  EXPECT_FALSE(Now().Has(Cause::kAlarmCorrupt));
  FailStatus(view_.endpoints[0]);
  FailStatus(view_.endpoints[1]);
  EXPECT_TRUE(Now().Has(Cause::kAlarmCorrupt));
}

TEST_F(States, AnAlarmStopsTheWritesOfEveryMember) {
  StatusOf(2).alarms = {{kMemberIds[3], etcd::AlarmType::kNoSpace},
                        {0x77, etcd::AlarmType::kCorrupt}};
  EXPECT_TRUE(Now().Works(kMemberIds[1]));
  EXPECT_TRUE(testing::HasParts(FaultsOf(1), {"NOSPACE", "m3"}));
  EXPECT_TRUE(testing::HasParts(FaultsOf(1), {"CORRUPT", "77"}));
  EXPECT_TRUE(testing::HasParts(DiagnoseEndpoints(view_).at(2).value(), {"NOSPACE", "CORRUPT"}));
}

TEST_F(States, AServerThatRefusesTheUserIsNotUnreachable) {
  FailStatus(view_.endpoints[0], Reason::kPermissionDenied);
  EXPECT_EQ(Of("m1"), "unknown: user_refused");
  EXPECT_FALSE(Now().findings.at(0).advice.empty());
  EXPECT_TRUE(testing::HasParts(FaultsOf(1), {"permission_denied"}));
  FailRead(view_.endpoints[0], Reason::kNoLeader);
  EXPECT_FALSE(Now().Has(Cause::kUserRefused)) << "the login fails because the member does";
}

TEST_F(States, ALoginThatTimesOutIsNoRejection) {
  FailStatus(view_.endpoints[0], Reason::kUnauthenticated);
  view_.endpoints[0].status.error->is_login_timeout = true;
  EXPECT_EQ(Of("m1"), "unknown: login_timeout");
}

TEST_F(States, AMemberThatNeverStartedIsAVoterThatDoesNotWork) {
  etcd::MemberList list = MakeList(4);
  list[3].name.clear();
  list[3].client_urls.clear();
  testing::SetList(view_, list);
  EXPECT_EQ(Of("member fd422379fda50e48"), "unreachable: not_started");
  EXPECT_EQ(Now().FailureTolerance(), 0);
}

TEST_F(States, AMemberWithoutAnEndpointIsUnknown) {
  view_.endpoints.pop_back();
  EXPECT_EQ(Of("m3"), "unknown: not_covered");
  EXPECT_FALSE(Now().Has(Cause::kNoTolerance));
}

TEST_F(States, AReadThroughAForeignMemberDoesNotShowQuorum) {
  for (etcd::EndpointView& endpoint : view_.endpoints) FailRead(endpoint);
  view_.endpoints.push_back(MakeEndpoint(4, "3.4.23", MakeList(4)));
  StatusOf(3).cluster_id = testing::kForeignClusterId;
  EXPECT_EQ(Of("https://10.0.0.14:2379"), "works: wrong_cluster");
  EXPECT_TRUE(Now().members.back().faults.at(0).ends_with("cdf818194e3a8c32"));
  EXPECT_EQ(Now().has_quorum, false);
}

TEST_F(States, OnlyAMemberThatLeftItsClusterIsAnUnhealthyEndpoint) {
  view_.endpoints.push_back(MakeEndpoint(4, "3.4.23", MakeList(4)));
  for (const std::size_t index : {2U, 3U}) StatusOf(index).cluster_id = index;
  EXPECT_TRUE(DiagnoseEndpoints(view_).at(2));
  EXPECT_FALSE(DiagnoseEndpoints(view_).at(3));
}

TEST_F(States, OneResponseCountsForOnlyOneMember) {
  etcd::MemberList list = MakeList(3);
  for (etcd::Member& member : list) member.client_urls = {"https://10.0.0.11:2379"};
  testing::SetList(view_, list);
  view_.endpoints.resize(1);
  EXPECT_EQ(Of("m1"), "works: ");
  EXPECT_EQ(Of("m2"), "unknown: not_covered");
}

TEST_F(States, WithoutAListEveryEndpointHasARow) {
  for (etcd::EndpointView& endpoint : view_.endpoints) FailStatus(endpoint, Reason::kConnect);
  EXPECT_EQ(Now().members.size(), 3U);
  EXPECT_EQ(Of("https://10.0.0.11:2379"), "unreachable: no_connection");
  EXPECT_TRUE(Now().members.back().faults.at(0).ends_with("status: connect"));
  EXPECT_TRUE(Now().Has(Cause::kClusterUnreachable));
  EXPECT_EQ(Now().has_quorum, std::nullopt);
}

TEST_F(States, AReadThroughALearnerDoesNotShowQuorum) {
  etcd::MemberList list = MakeList(3);
  for (etcd::Member& member : list) member.is_learner = member.name == "m3";
  testing::SetList(view_, list);
  StatusOf(2).is_learner = true;
  EXPECT_EQ(Of("m3"), "works: ");
  StatusOf(2).raft_applied_index = 100;
  EXPECT_EQ(Of("m3"), "fails: lagging");
  EXPECT_TRUE(testing::HasParts(FaultsOf(3), {"4900"}));
  StatusOf(2).raft_applied_index = 5000;
  for (const std::size_t index : {0U, 1U}) FailRead(view_.endpoints[index]);
  EXPECT_EQ(Now().has_quorum, false);
}

TEST_F(States, KineHasNoQuorumToLose) {
  view_.endpoints.resize(1);
  StatusOf(0) = {.version = "3.5.13"};
  const Verdict verdict = Now();
  ASSERT_EQ(verdict.findings.size(), 1U);
  EXPECT_EQ(CauseName(verdict.findings[0].cause), "kine");
  EXPECT_TRUE(verdict.members.at(0).is_healthy());
  FailRead(view_.endpoints[0]);
  EXPECT_FALSE(Now().members.at(0).is_healthy());
}

TEST_F(States, OldPatchesAreUnsafe) {
  for (const char* version : {"3.4.21", "3.5.0", "3.5.2", "3.5.5", "3.3.27"}) {
    StatusOf(0).version = version;
    EXPECT_TRUE(Now().Has(Cause::kVersionUnsafe)) << version;
  }
  for (const char* version : {"3.4.22", "3.5.6", "3.6.0", "3.7.1"}) {
    StatusOf(0).version = version;
    EXPECT_FALSE(Now().Has(Cause::kVersionUnsafe)) << version;
  }
}

TEST(CauseName, IsInTheManualForEachCause) {
  std::ifstream file(std::string(WARDEN_SOURCE_DIR) + "/docs/monitoring/diagnosis.md");
  const std::string manual{std::istreambuf_iterator<char>(file), {}};
  for (int cause = 1; cause < kCauseCount; ++cause) {
    const std::string row = "\n| `" + std::string(CauseName(static_cast<Cause>(cause))) + "` |";
    EXPECT_NE(manual.find(row), std::string::npos) << row;
  }
}

}  // namespace
}  // namespace warden::diagnosis
