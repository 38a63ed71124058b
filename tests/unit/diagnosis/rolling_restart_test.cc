// The elections of a rolling restart cause no finding.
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

TEST_F(RollingRestart, IncludesTheMembersThatCannotBeAsked) {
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

}  // namespace
}  // namespace warden::diagnosis
