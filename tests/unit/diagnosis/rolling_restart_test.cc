// Tests the effects of restarts: elections, lost messages, alarms, and members that cannot rejoin.
#include <gtest/gtest.h>

#include "tests/unit/support/incident.h"

namespace warden::diagnosis {
namespace {

class RollingRestart : public ::testing::Test, public testing::Incident {
 protected:
  static constexpr Seconds kStep{15};

  RollingRestart() { Pass(2 * kStep); }
  etcd::MemberStatus& StatusOf(std::size_t index) {
    return view.endpoints[index].status.value.value();
  }
  bool HasAdvice(Cause cause) const {
    return std::ranges::any_of(verdict.findings, [&](const Finding& each) {
      return each.cause == cause && !each.advice.empty();
    });
  }
};

TEST_F(RollingRestart, ExplainsItsElections) {
  for (const std::size_t restarted : {0U, 1U, 2U, 0U, 1U, 2U}) {
    for (std::size_t i = 0; i < 3; ++i) {
      StatusOf(i).leader_id = testing::kMemberIds.at((restarted + 1) % 3);
      ++StatusOf(i).raft_term;
    }
    Pass(kStep);
    pages.at(restarted).started = ToUnixSeconds(view.started);
    Pass(kStep);
  }
  EXPECT_FALSE(verdict.Has(Cause::kElections));
}

TEST_F(RollingRestart, IncludesMembersThatCannotBeQueried) {
  for (etcd::Member& member : members) member.client_urls = {"https://127.0.0.1:2379"};
  view.endpoints.resize(1);
  testing::SetList(view, members);
  history = {};
  const auto elect = [&](std::size_t leader) {
    StatusOf(0).leader_id = testing::kMemberIds.at(leader + 1);
    ++StatusOf(0).raft_term;
    Pass(kStep);
  };
  Pass(kStep);
  for (const std::size_t restarted : {0U, 1U, 2U, 0U, 1U, 2U}) {
    elect((restarted + 1) % 3);
    pages.at(restarted).started = ToUnixSeconds(view.started);
    Pass(kStep);
    EXPECT_FALSE(verdict.Has(Cause::kElections));
  }
  for (const std::size_t leader : {1U, 2U, 1U, 2U}) elect(leader);
  Pass(kStep);
  EXPECT_TRUE(verdict.Has(Cause::kElections));
}

TEST_F(RollingRestart, CountsOnlyMessagesLostAfterTheMemberHasRejoined) {
  constexpr Seconds kLongerThanTheWindow{360};
  const auto lose_messages = [&] { pages[0].peers[testing::kMemberIds[3]].send_failures += 50; };
  pages[2].started = ToUnixSeconds(view.started);
  Stop(2);
  Pass(kLongerThanTheWindow, lose_messages);
  StartAll();
  for (int step = 0; step < 4; ++step) {
    Pass(kStep);
    EXPECT_FALSE(verdict.Has(Cause::kLinkSlow)) << step;
  }
  Pass(kStep, lose_messages);
  EXPECT_TRUE(verdict.Has(Cause::kLinkSlow));
}

TEST_F(RollingRestart, AdvisesClearingTheAlarmOnceEveryQuotaIsRaised) {
  testing::ReportError(view, "memberID:1 alarm:NOSPACE");
  pages[2].quota_bytes = static_cast<double>(StatusOf(2).db_bytes);
  Pass(kStep);
  EXPECT_FALSE(HasAdvice(Cause::kAlarmNoSpace));
  pages[2].quota_bytes = pages[0].quota_bytes;
  Pass(kStep);
  EXPECT_TRUE(HasAdvice(Cause::kAlarmNoSpace));
}

TEST_F(RollingRestart, SuspectsThePeerPortOnlyIfAllMembersAreWaiting) {
  history = {};  // waiting members serve no metrics
  for (etcd::EndpointView& each : view.endpoints) {
    testing::FailStatus(each);
    each.is_connected = true;
  }
  verdict = DiagnoseNow();
  EXPECT_TRUE(HasAdvice(Cause::kClusterUnreachable));
  Stop(2);
  verdict = DiagnoseNow();
  EXPECT_FALSE(HasAdvice(Cause::kClusterUnreachable));
}

}  // namespace
}  // namespace warden::diagnosis
