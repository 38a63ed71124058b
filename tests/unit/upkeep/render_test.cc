#include "exporter/upkeep/render.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/support/golden.h"
#include "tests/unit/support/view_builder.h"

namespace warden::upkeep {
namespace {

backup::Job MakeJob(backup::JobState state, Seconds finished) {
  return {.id = "20261123T101500000Z-00000001",
          .state = state,
          .order = {.action = config::RuleAction::kFreeSpace},
          .finished = testing::kViewTime + finished,
          .freed_bytes = 3'000'000'000};
}

std::string PageOf(const std::vector<backup::Job>& jobs) {
  metrics::Page page;
  RenderSpace(page, "prod", jobs);
  return page.Text();
}

TEST(SpacePage, TellsTheLastRun) {
  std::vector<backup::Job> jobs = {MakeJob(backup::JobState::kFailed, Seconds(0)),
                                   MakeJob(backup::JobState::kSucceeded, Seconds(60))};
  jobs.push_back(MakeJob(backup::JobState::kFailed, Seconds(90)));
  jobs.back().order.action = config::RuleAction::kSnapshot;
  testing::ExpectGoldenPage("space", PageOf(jobs));
}

TEST(SpacePage, KnowsWhetherSpaceIsBeingFreed) {
  EXPECT_NE(PageOf({}).find("space_in_progress{etcd_cluster=\"prod\"} 0"), std::string::npos);
  backup::Job running = MakeJob(backup::JobState::kRunning, Seconds(0));
  EXPECT_NE(PageOf({running}).find("space_in_progress{etcd_cluster=\"prod\"} 0"), std::string::npos)
      << "the backup comes first";
  running.backup_ids = {running.id};
  EXPECT_NE(PageOf({running}).find("space_in_progress{etcd_cluster=\"prod\"} 1"),
            std::string::npos);
}

}  // namespace
}  // namespace warden::upkeep
