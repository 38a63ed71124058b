#include "exporter/recover/upgrade_check.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/unit/support/view_builder.h"

namespace warden::recover {
namespace {

upkeep::Look MakeClusterOf(const std::string& version) {
  return {.view = testing::MakeView(3, version), .members = testing::MakeList(3)};
}

Severity JudgePath(const std::string& from, const std::string& to, bool is_downgrading = false) {
  return WorstOf(CheckUpgradePath(MakeClusterOf(from), to, is_downgrading));
}

TEST(UpgradePath, AllowsOneMinorVersionAtATime) {
  EXPECT_EQ(JudgePath("3.5.32", "3.5.35"), Severity::kOk);
  EXPECT_EQ(JudgePath("3.5.32", "3.6.16"), Severity::kOk);
  EXPECT_EQ(JudgePath("3.7.3", "3.8.0"), Severity::kOk);
  EXPECT_EQ(JudgePath("3.5.32", "3.7.3"), Severity::kError);
  EXPECT_EQ(JudgePath("3.7.3", "4.0.0"), Severity::kUnknown);
}

TEST(UpgradePath, WarnsBelowTheRequiredPatchRelease) {
  EXPECT_EQ(JudgePath("3.5.31", "3.6.16"), Severity::kWarning);
  EXPECT_EQ(JudgePath("3.6.10", "3.7.3"), Severity::kWarning);
  EXPECT_EQ(JudgePath("3.6.10", "3.6.16"), Severity::kOk);
}

TEST(UpgradePath, ADowngradeMustBeEnabled) {
  EXPECT_EQ(JudgePath("3.6.16", "3.5.35"), Severity::kError);
  EXPECT_EQ(JudgePath("3.6.16", "3.5.35", true), Severity::kOk);
  EXPECT_EQ(JudgePath("3.7.3", "3.5.35", true), Severity::kError);
}

TEST(UpgradePath, NeedsEveryMember) {
  upkeep::Look state = MakeClusterOf("3.6.16");
  testing::FailStatus(state.view.endpoints.at(2), etcd::Reason::kConnect);
  EXPECT_EQ(WorstOf(CheckUpgradePath(state, "3.7.3", false)), Severity::kError);
}

}  // namespace
}  // namespace warden::recover
