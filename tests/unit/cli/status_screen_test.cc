#include "exporter/cli/output/status_screen.h"

#include <gtest/gtest.h>

#include <sstream>

#include "exporter/health/assess.h"
#include "tests/unit/support/transcript.h"
#include "tests/unit/support/view_builder.h"

namespace warden::cli {
namespace {

class StatusScreen : public ::testing::Test {
 protected:
  std::string Screen() const {
    const diagnosis::Verdict verdict = diagnosis::Diagnose({.view = view_});
    const auto cluster = health::AssessEtcd({.subject = {.view = view_, .verdict = verdict}});
    return FormatClusterScreen(cluster, verdict, view_.started, console_) +
           FormatRecoverHint(verdict, console_);
  }
  bool Shows(std::string_view text) const { return Screen().find(text) != std::string::npos; }

  std::ostringstream out_;
  Console console_{.out = out_, .err = out_, .columns = 80};
  etcd::ClusterView view_ = warden::testing::MakeView();
};

TEST_F(StatusScreen, StatesTheImpactOfAnAlarm) {
  warden::testing::ReportError(view_, "memberID:1 alarm:NOSPACE");
  testing::Transcribe(Screen());
  EXPECT_TRUE(Shows("IN USE"));
  EXPECT_FALSE(Shows("recover"));
}

TEST_F(StatusScreen, LeadsFromQuorumLossToRecover) {
  for (etcd::EndpointView& each : view_.endpoints) each.status.value->leader_id = 0;
  testing::Transcribe(Screen());
  EXPECT_TRUE(Shows("  etcd-warden recover --dry-run\n"));
}

TEST_F(StatusScreen, DoesNotCountUncheckedMembersAsUnhealthy) {
  view_.endpoints[2].read.reset();
  EXPECT_TRUE(Shows("UNKNOWN"));
  EXPECT_FALSE(Shows("tolerance"));
  for (etcd::EndpointView& each : view_.endpoints) each.read.reset();
  EXPECT_FALSE(Shows("0/3"));
}

TEST_F(StatusScreen, DoesNotCallTheLeaderOfAnotherClusterAFollower) {
  etcd::MemberStatus& foreign = *view_.endpoints[2].status.value;
  foreign.cluster_id = testing::kForeignClusterId;
  foreign.leader_id = foreign.member_id;
  const std::string screen = Screen();
  EXPECT_EQ(screen.find("follower"), screen.rfind("follower")) << screen;
}

TEST_F(StatusScreen, ShowsMemberIdsIfVerbose) {
  EXPECT_FALSE(Shows("8211f1d0f64f3269"));
  console_.is_verbose = true;
  EXPECT_TRUE(Shows("8211f1d0f64f3269"));
}

}  // namespace
}  // namespace warden::cli
