// Tests restores that create a second cluster while the source cluster runs.
#include "exporter/restore/run/apart.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/unit/restore/run/planned.h"

namespace warden::restore {
namespace {

class ApartTest : public PlannedTest {
 protected:
  Plan PlanFor(const std::string& members) {
    return *MakePlan(facts_, WishesFor(members), clock_.Now());
  }
  Env Peers() { return {.files = disk_, .clock = clock_, .resolver = resolver_}; }
};

TEST_F(ApartTest, IsOneWithoutAnyOldAddress) {
  EXPECT_FALSE(StandsApart(plan_)) << "a has its old one";
  EXPECT_FALSE(StandsApart(PlanFor("x=https://A:2380"))) << "a place has one server";
  EXPECT_TRUE(StandsApart(PlanFor("a=http://staging:2380")));
  Plan unknown = PlanFor("a=http://staging:2380");
  unknown.snapshot.members.clear();
  EXPECT_FALSE(StandsApart(unknown)) << "nobody knows";
}

TEST_F(ApartTest, WaitsForNobodyOfTheOldCluster) {
  const Plan plan = PlanFor("a=http://staging:2380,b=http://other:2380");
  const auto own = FindListeners(plan, "a", Peers());
  ASSERT_TRUE(own.ok());
  ASSERT_EQ(own->unknown.size(), 1U);
  EXPECT_TRUE(own->unknown.front().starts_with("http://other:2380"));
  const std::vector<std::string> old = FindOldListeners(plan, Peers())->unknown;
  EXPECT_TRUE(std::ranges::any_of(
      old, [](const std::string& each) { return each.starts_with("http://a:2380"); }));
}

TEST_F(ApartTest, KnowsTheDataOfTheSource) {
  const Plan plan = PlanFor("a=http://staging:2380");
  EXPECT_FALSE(HasDataOfTheSource(disk_, plan, kDataDir)) << "there is no data";
  testing::BoltBuckets buckets = testing::EtcdBuckets();
  buckets["members"].values = {{"5", R"({"id":5,"peerURLs":["http://x:2380"],"name":"x"})"}};
  Put(disk_, "/other/member/snap/db", testing::BoltFile(buckets, {}).bytes());
  EXPECT_FALSE(HasDataOfTheSource(disk_, plan, "/other"));
  Put(disk_, kDataDir / "member" / "snap" / "db",
      testing::BoltFile(testing::EtcdBuckets(), {}).bytes());
  EXPECT_TRUE(HasDataOfTheSource(disk_, plan, kDataDir));
}

}  // namespace
}  // namespace warden::restore
