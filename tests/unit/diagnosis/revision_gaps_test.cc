#include "exporter/diagnosis/revision_gaps.h"

#include <gtest/gtest.h>

#include <random>
#include <string>
#include <vector>

#include "exporter/diagnosis/shared_readings.h"
#include "tests/unit/diagnosis/pager.h"
#include "tests/unit/support/incident.h"

namespace warden::diagnosis {
namespace {

class Revisions : public ::testing::Test, public testing::Incident {
 protected:
  etcd::MemberStatus& StatusOf(std::size_t i) { return *view.endpoints.at(i).status.value; }

  std::string ListDiverged() const {
    std::vector<std::string> names;
    for (const Finding& each : verdict.findings) {
      if (each.alert == "EtcdRevisionDivergence") names.push_back(each.member);
    }
    return Join(names, " ");
  }

  // Scrapes a cluster whose members are up to `skew` entries apart. Every fourth entry is not a
  // write. One response in 30 has a revision from before its applied index.
  void RunUnderLoad(Seconds span, std::uint64_t skew, std::int64_t missing_on_third) {
    const auto revision_at = [](std::uint64_t index) {
      return static_cast<std::int64_t>(index - index / 4);
    };
    Pass(span, [&] {
      pager_.Evaluate(history.incidents, view.started);
      committed_ += 1000 * skew;
      for (std::size_t i = 0; i < 3; ++i) {
        etcd::MemberStatus& status = StatusOf(i);
        status.raft_index = committed_ + random_() % (skew + 1);
        status.raft_applied_index = status.raft_index - random_() % 2;
        std::uint64_t read_at = status.raft_applied_index;
        if (read_at < status.raft_index) read_at += random_() % 2;
        if (random_() % 30 == 0) read_at -= 1 + random_() % skew;
        status.revision = revision_at(read_at) - (i == 2 ? missing_on_third : 0);
      }
    });
  }

  testing::Pager pager_;

 private:
  std::mt19937 random_{7};
  std::uint64_t committed_ = 5000;
};

TEST_F(Revisions, ALastingGapOfOneIsReportedUntilItCloses) {
  StatusOf(2).revision -= 1;
  Pass(Seconds(30));
  EXPECT_TRUE(verdict.IsHealthy());
  Pass(Seconds(15));
  EXPECT_EQ(ListDiverged(), "m3");
  EXPECT_FALSE(verdict.IsHealthy());
  StatusOf(2).revision += 1;
  Pass(Seconds(15));
  EXPECT_TRUE(verdict.IsHealthy());
}

TEST_F(Revisions, AGapEndsWithTheRemovalOfTheMember) {
  StatusOf(2).revision += 3;
  Pass(Seconds(60));
  EXPECT_EQ(ListDiverged(), "m3") << "the majority is not blamed for being behind";
  members = testing::MakeList(2);
  view.endpoints = testing::MakeView(2, "3.5.21").endpoints;
  Pass(Seconds(15));
  EXPECT_EQ(ListDiverged(), "");
}

TEST_F(Revisions, ScrapesThatShareAViewCountOnce) {
  StatusOf(2).revision -= 5;
  for (int i = 0; i < 5; ++i) history.Add(DiagnoseNow(), view);
  EXPECT_TRUE(DiagnoseNow().IsHealthy());
}

TEST_F(Revisions, LagAndARaftSnapshotAreNotAGap) {
  StatusOf(1).raft_index = StatusOf(1).raft_applied_index = 4950;
  StatusOf(1).revision -= 50;
  StatusOf(2).raft_applied_index = 4100;  // it already has the data of index 5000
  Pass(Seconds(120));
  EXPECT_EQ(ListDiverged(), "");
}

TEST_F(Revisions, ABusyClusterPagesOnlyWhileAMemberLacksRevisions) {
  for (const std::uint64_t skew : {1U, 5U, 40U}) {
    RunUnderLoad(std::chrono::hours(2), skew, 0);
    ASSERT_EQ(pager_.ListSent(), "") << skew;
  }
  RunUnderLoad(std::chrono::minutes(15), 40, 10);
  EXPECT_EQ(pager_.ListSent(), "EtcdRevisionDivergence critical");
  EXPECT_EQ(ListDiverged(), "m3");
  RunUnderLoad(std::chrono::minutes(10), 40, 0);
  EXPECT_TRUE(pager_.is_quiet());
}

TEST_F(Revisions, TheDaemonSharesItsGapsWithCommands) {
  StatusOf(2).revision -= 5;
  Pass(Seconds(60));
  const Json sent = WriteRecord(SharedReadings{.trends = history});
  history = ReadRecord<SharedReadings>(ParsedJson(sent))->trends;
  EXPECT_FALSE(DiagnoseNow().IsHealthy());
}

}  // namespace
}  // namespace warden::diagnosis
