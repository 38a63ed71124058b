#include "exporter/recover/daemon_store.h"

#include <gtest/gtest.h>

namespace warden::recover {
namespace {

StoreListing SidecarListing(std::int64_t revision, Seconds time) {
  StoreListing listing;
  listing.states.resize(2);
  listing.states[0].history.revision = revision;
  listing.states[0].time = WallTime(time);
  listing.states[1].destination = "offsite";
  listing.states[1].backup_id = "shared";
  return listing;
}

TEST(SidecarListings, BeginWithTheNewestDataAndShareTheDestination) {
  ClusterSurvey survey;
  AddListings({{"empty", SidecarListing(1, Seconds(30))},
               {"stale", SidecarListing(5, Seconds(10))},
               {"current", SidecarListing(9, Seconds(20))}},
              survey);
  std::vector<std::string> places;
  places.reserve(survey.states.size());
  for (const BackupState& state : survey.states) places.push_back(state.Place());
  EXPECT_EQ(places, (std::vector<std::string>{"current", "stale", "empty", "offsite"}));
}

TEST(SidecarListings, KeepWhatOnlyOneSidecarKnows) {
  StoreListing witness = SidecarListing(5, Seconds(10));
  witness.loss.emplace();
  witness.lineage = backup::Lineage({{.cluster_id = 2, .from = 1, .plan_id = ""}});
  StoreListing unreachable;
  unreachable.unusable_stores.push_back({"", Status(Code::kUnavailable, "down")});

  ClusterSurvey survey;
  AddListings({{"a", SidecarListing(9, Seconds(20))},
               {"b", witness},
               {"c", unreachable},
               {"d", unreachable}},
              survey);
  EXPECT_TRUE(survey.loss.has_value());
  EXPECT_EQ(survey.states.front().daemon, "b");
  EXPECT_TRUE(survey.lineage.AreRelated(1, 2));
  EXPECT_EQ(survey.unusable_stores.size(), 2U);
}

}  // namespace
}  // namespace warden::recover
