#include "exporter/collector/highest_revision.h"

#include <gtest/gtest.h>

#include "tests/unit/support/view_builder.h"

namespace warden::collector {
namespace {

TEST(HighestRevision, RemembersThePast) {
  HighestRevision seen;
  etcd::ClusterView view = testing::MakeView(3);
  const SteadyTime start = view.began;
  const auto note = [&](Seconds since, std::int64_t revision) {
    view.began = start + since;
    for (auto& endpoint : view.endpoints) endpoint.status.value->revision = revision;
    seen.Note(view, testing::kClusterId);
  };
  const auto at = [&](Seconds since) { return seen.At(start + since, testing::kClusterId); };
  EXPECT_FALSE(at(Seconds(0)));
  note(Seconds(0), 100);
  note(Seconds(5), 150);
  note(Seconds(60), 200);
  note(Seconds(120), 300);
  EXPECT_FALSE(at(Seconds(-1)));
  EXPECT_EQ(at(Seconds(59)), 100) << "one look in ten seconds is kept";
  EXPECT_EQ(at(Seconds(60)), 200);
  EXPECT_EQ(at(Seconds(9999)), 300);
  EXPECT_FALSE(seen.At(start + Seconds(60), 7)) << "another cluster";
  for (int i = 1; i < 1000; ++i) note(Seconds(120 + 10 * i), 300 + i);
  EXPECT_FALSE(at(Seconds(60))) << "that was hours ago";
}

// A restore can keep the id of the cluster.
TEST(HighestRevision, ForgetsThePastOfARestoredCluster) {
  HighestRevision seen;
  etcd::ClusterView view = testing::MakeView(3);
  const auto note = [&](Seconds since, std::int64_t revision) {
    view.began += since;
    for (auto& endpoint : view.endpoints) endpoint.status.value->revision = revision;
    seen.Note(view, testing::kClusterId);
  };
  note(Seconds(0), 1000);
  note(Seconds(60), 40);
  note(Seconds(60), 2000);
  EXPECT_EQ(seen.At(view.began - Seconds(30), testing::kClusterId), 40);
  EXPECT_EQ(seen.Get()->revision, 2000) << "clients may have seen it";
}

}  // namespace
}  // namespace warden::collector
