// Tests the order of a defragmentation, and that it never takes a second member away.
#include "exporter/upkeep/defragment.h"

#include <gtest/gtest.h>

#include <string>
#include <thread>
#include <vector>

#include "exporter/base/text.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/recorded_progress.h"
#include "tests/unit/support/wait.h"
#include "tests/unit/upkeep/fake_upkeep.h"

namespace warden::upkeep {
namespace {

using Calls = std::vector<std::string>;

class DefragmentTest : public ::testing::Test {
 protected:
  Status Run(const DefragmentWishes& wishes = {}) {
    done_.clear();
    return Defragment(wishes, context_, done_);
  }
  bool WasSaid(const std::string& part) const {
    return std::ranges::any_of(progress_.steps, [&](const std::string& line) {
      return line.find(part) != std::string::npos;
    });
  }

  testing::FakeCluster cluster_;
  testing::FakeUpkeep upkeep_{cluster_};
  const SystemClock clock_{};
  testing::RecordedProgress progress_;
  std::stop_source stop_;
  const DefragmentContext context_{
      .env = {.clock = clock_, .progress = progress_, .stop = stop_.get_token()},
      .cluster = cluster_,
      .upkeep = upkeep_,
      .pause = Milliseconds(1)};
  std::vector<Defragmented> done_;
};

TEST_F(DefragmentTest, TakesTheLeaderLastAndWithoutItsLeadership) {
  const Status run = Run();
  ASSERT_TRUE(run.ok()) << run.message();
  EXPECT_EQ(upkeep_.calls(), (Calls{"defragment m3", "read m3", "defragment m2", "read m2",
                                    "move leader from m1", "defragment m1", "read m1"}));
  ASSERT_EQ(done_.size(), 3U);
  EXPECT_EQ(done_[0].bytes_before, 100'000'000U);
  EXPECT_EQ(done_[0].bytes_after, 40'000'000U);
}

// etcd does not stop when the caller gives up.
TEST_F(DefragmentTest, TouchesNoSecondMemberBeforeTheFirstIsBack) {
  upkeep_.OutliveCaller(3);
  const Status run = Run({.members = {"m2", "m3"}});
  ASSERT_TRUE(run.ok()) << run.message();
  EXPECT_EQ(upkeep_.calls(), (Calls{"defragment m3", "read m3", "read m3", "read m3", "read m3",
                                    "defragment m2", "read m2"}));
  EXPECT_TRUE(WasSaid(FormatDuration(context_.call_timeout)));
}

TEST_F(DefragmentTest, LeavesTheOthersAloneIfItIsInterrupted) {
  upkeep_.OutliveCaller(1'000'000);
  std::jthread interrupter([this] {
    testing::WaitWhile([&] { return upkeep_.calls().size() < 3; });
    stop_.request_stop();
  });
  const Status run = Run();
  EXPECT_EQ(run.code(), Code::kCancelled);
  EXPECT_TRUE(testing::HasParts(run.message(), {"m3", "`status`"}));
  EXPECT_FALSE(std::ranges::count(upkeep_.calls(), "defragment m2"));
}

TEST_F(DefragmentTest, StopsAtTheFirstFailure) {
  upkeep_.Fail({etcd::Reason::kOther, Code::kUnknown, "no space left on device"});
  const Status run = Run();
  EXPECT_NE(run.message().find("defragment m3 (a5c40fe21b7d396): no space left on device"),
            std::string::npos)
      << run.message();
  EXPECT_EQ(upkeep_.calls(), (Calls{"defragment m3", "read m3"}));
  upkeep_.Fail({etcd::Reason::kPermissionDenied, Code::kPermissionDenied, "permission denied"});
  EXPECT_EQ(Run().code(), Code::kPermissionDenied);
}

TEST_F(DefragmentTest, TakesNoMemberWhileAnotherIsDown) {
  upkeep_.Change([](etcd::ClusterView& view) { testing::FailStatus(view.endpoints[2]); });
  const Status run = Run({.members = {"m2"}});
  EXPECT_EQ(run.code(), Code::kFailedPrecondition);
  EXPECT_TRUE(testing::HasParts(run.message(), {"m3 (a5c40fe21b7d396)", "(members)"}));
  EXPECT_TRUE(upkeep_.calls().empty());
  const Status forced = Run({.members = {"m2"}, .ignored = {"members", "quorum"}});
  EXPECT_TRUE(forced.ok()) << forced.message();
}

TEST_F(DefragmentTest, LeavesMembersAloneThatWouldGiveLittleBack) {
  upkeep_.Change([](etcd::ClusterView& view) {
    view.endpoints[1].status.value->db_in_use_bytes = 81'000'000;
  });
  ASSERT_TRUE(Run({.members = {"m2"}}).ok());
  EXPECT_TRUE(upkeep_.calls().empty());
  ASSERT_TRUE(Run({.members = {"m2"}, .free_percent = 19}).ok());
  EXPECT_EQ(done_.size(), 1U);
}

TEST_F(DefragmentTest, KnowsItsMembers) {
  const Status unknown = Run({.members = {"m9"}});
  EXPECT_EQ(unknown.code(), Code::kInvalidArgument);
  EXPECT_NE(unknown.message().find("m3 (a5c40fe21b7d396), m1"), std::string::npos)
      << unknown.message();
  ASSERT_TRUE(Run({.members = {"91bc3c398fb3c146"}}).ok()) << "by id";
  EXPECT_EQ(done_.front().member, "m2");
}

TEST_F(DefragmentTest, EndsNoSpaceOnlyWhenThereIsSpace) {
  Status written = {Code::kResourceExhausted, "database space exceeded"};
  const auto write = [&] { return written; };
  EXPECT_TRUE(EndNoSpace(write, context_).ok());
  EXPECT_TRUE(upkeep_.calls().empty()) << "no alarm is raised";
  upkeep_.Change([](etcd::ClusterView& view) {
    testing::ReportError(view, "memberID:7 alarm:NOSPACE ");
    for (auto& endpoint : view.endpoints) endpoint.status.value->quota_bytes = 105'000'000;
  });
  const Status full = EndNoSpace(write, context_);
  EXPECT_EQ(full.code(), Code::kResourceExhausted);
  EXPECT_NE(full.message().find("95 %"), std::string::npos) << full.message();
  EXPECT_FALSE(full.remedy().empty());
  EXPECT_TRUE(upkeep_.calls().empty());
  // Members before etcd 3.6 do not tell their quota.
  upkeep_.Change([](etcd::ClusterView& view) {
    for (auto& endpoint : view.endpoints) endpoint.status.value->quota_bytes.reset();
  });
  EXPECT_EQ(EndNoSpace(write, context_).code(), Code::kResourceExhausted);
  EXPECT_FALSE(WasSaid("NOSPACE"));
  written = {};
  EXPECT_TRUE(EndNoSpace(write, context_).ok());
  EXPECT_TRUE(WasSaid("NOSPACE"));
}

TEST_F(DefragmentTest, KeepsTheNewestHistoryWhenItCompacts) {
  upkeep_.Change([](etcd::ClusterView& view) { view.endpoints[2].status.value->revision = 4200; });
  ASSERT_TRUE(CompactAfter(Milliseconds(1), context_).ok());
  EXPECT_EQ(upkeep_.calls(), Calls{"compact 4200"}) << "every member has this revision";
  EXPECT_TRUE(WasSaid(" 1ms"));
}

}  // namespace
}  // namespace warden::upkeep
