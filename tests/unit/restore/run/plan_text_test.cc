// Tests the commands and steps that a plan prints.
#include "exporter/restore/run/plan_text.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "tests/unit/restore/run/planned.h"

namespace warden::restore {
namespace {

class PlanTextTest : public PlannedTest {
 protected:
  std::string TextOf(const PlanWishes& wishes) {
    const auto plan = MakePlan(facts_, wishes, clock_.Now());
    EXPECT_TRUE(plan.ok()) << plan.status().message();
    return plan.ok() ? Describe(*plan, {}) : "";
  }
};

// The tools of Debian 12 (3.4.23) cannot raise revisions.
TEST_F(PlanTextTest, HasNoFlagThatTheToolLacks) {
  facts_.facts.storage_version.clear();
  facts_.facts.cluster_version = "3.5.0";
  PlanWishes wishes = WishesFor("a=http://a:2380");
  wishes.bump = PlanWishes::Bump::kGiven;
  wishes.bump_by = 5;
  for (const auto& [version, knows] : std::vector<std::pair<std::string, bool>>{
           {"3.5", true}, {"3.5.10", true}, {"3.5.9", false}, {"3.6.0", true}}) {
    wishes.etcd_version = version;
    const std::string text = TextOf(wishes);
    EXPECT_EQ(text.find("--bump-revision=") != std::string::npos, knows) << version;
    EXPECT_EQ(text.find("--mark-compacted") != std::string::npos, knows) << version;
    EXPECT_EQ(text.find("etcdutl " + version + " cannot raise") == std::string::npos, knows);
  }
}

TEST_F(PlanTextTest, StopsNothingOfAClusterBesideIt) {
  const std::string stop = "Stop every program that writes to the cluster";
  EXPECT_NE(TextOf(WishesFor("a=http://a:2380")).find(stop), std::string::npos);
  EXPECT_EQ(TextOf(WishesFor("a=http://staging:2380")).find(stop), std::string::npos);
}

}  // namespace
}  // namespace warden::restore
