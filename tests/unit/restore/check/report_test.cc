// What a whole report says: whether another look is of use, and what programs get.
#include <gtest/gtest.h>

#include "exporter/restore/check/check.h"
#include "tests/unit/restore/check/answers.h"

namespace warden::restore {
namespace {

TEST(RestoreCheck, IsFinalOnceSomethingIsWrongThatStaysSo) {
  World world;
  world.answers.members.pop_back();
  EXPECT_FALSE(IsFinal(Judge(world.expected, world.answers)));
  world.answers.members[0].keys.value->keys = 1;
  EXPECT_TRUE(IsFinal(Judge(world.expected, world.answers)));
}

TEST(RestoreCheck, IsNotFinalWhileTheHashesCannotBeComparedYet) {
  World world;
  world.answers.members[0].hash.value->compact_revision = 4100;
  const Findings report = Judge(world.expected, world.answers);
  EXPECT_TRUE(AllOk(report));
  EXPECT_FALSE(IsFinal(report));
}

TEST(RestoreCheck, ReportsToPrograms) {
  World world;
  world.answers.members[1].keys.value->keys = 499;
  const Json json = ToJson(Judge(world.expected, world.answers));
  ASSERT_EQ(json.size(), 10U);
  EXPECT_EQ(
      json[1],
      (Json{
          {"name", "leader"}, {"result", "ok"}, {"ok", true}, {"found", "m1 (8211f1d0f64f3269)"}}));
  EXPECT_EQ(json[6]["result"], "failed");
  EXPECT_EQ(json[6]["ok"], false);
}

}  // namespace
}  // namespace warden::restore
