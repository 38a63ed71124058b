#include "exporter/snapshot/pace.h"

#include <gtest/gtest.h>

#include <vector>

namespace warden::snapshot {
namespace {

constexpr std::uint64_t kMegabyte = 1'000'000;
constexpr SteadyTime kStart{Seconds(1000)};

TEST(Pace, BringsALargeDatabaseBeforeEtcdComplains) {
  EXPECT_EQ(GentleRate(0), 50 * kMegabyte);
  EXPECT_EQ(GentleRate(1'250 * kMegabyte), 50 * kMegabyte);
  EXPECT_EQ(GentleRate(5'000 * kMegabyte), 200 * kMegabyte);
}

TEST(Pace, KeepsAConfiguredLimitIfTheTimeSuffices) {
  const SpeedLimit limit{.bytes_per_second = 3 * kMegabyte, .time_max = Seconds(600)};
  EXPECT_EQ(GentleRate(1'800 * kMegabyte, limit), 3 * kMegabyte);
  EXPECT_EQ(GentleRate(6'000 * kMegabyte, limit), 10 * kMegabyte);
}

TEST(Pace, PausesForAStreamThatIsAhead) {
  Pace pace(10 * kMegabyte, kStart);
  EXPECT_EQ(pace.After(kMegabyte, kStart), Milliseconds(100));
  pace.Resume(kStart + Milliseconds(100));
  EXPECT_EQ(pace.After(kMegabyte, kStart + Milliseconds(200)), Seconds(0));
}

TEST(Pace, AddsUpShortPauses) {
  Pace pace(10 * kMegabyte, kStart);
  EXPECT_EQ(pace.After(40'000, kStart), Seconds(0));
  EXPECT_EQ(pace.After(40'000, kStart), Milliseconds(8));
}

TEST(Pace, DoesNotMakeUpForALongStall) {
  Pace pace(10 * kMegabyte, kStart);
  const SteadyTime later = kStart + Seconds(60);
  EXPECT_EQ(pace.After(2 * kMegabyte, later), Milliseconds(100));
}

TEST(HarmCheck, AllowsAQuarterOfTheRoomBelowTheQuota) {
  struct Case {
    std::int64_t size;
    std::int64_t used;
    std::optional<std::int64_t> reported_quota;
    std::optional<std::uint64_t> configured_quota;
    std::int64_t size_max;
  };
  constexpr std::int64_t kGiB = 1LL << 30;
  const std::vector<Case> cases = {
      {1000, 1000, 5000, 9000, 2000},
      {2000, 1000, 5000, 9000, 2000},  // an earlier backup has used up the allowance
      {3000, 1000, 5000, 9000, 3000},
      {1000, 1000, std::nullopt, 9000, 3000},
      {1000, 1000, 900, std::nullopt, 1000},
      {kGiB, kGiB, std::nullopt, std::nullopt, kGiB + kGiB / 4},  // etcd's default quota
      {4 * kGiB, 3 * kGiB, std::nullopt, std::nullopt, 4 * kGiB}};
  for (const Case& each : cases) {
    etcd::MemberStatus status{
        .db_bytes = each.size, .db_in_use_bytes = each.used, .quota_bytes = each.reported_quota};
    HarmCheck check(status, each.configured_quota);
    status.db_bytes = each.size_max;
    EXPECT_EQ(check.Find(&status), "") << each.size_max;
    ++status.db_bytes;
    EXPECT_EQ(check.Find(&status), "quota_near") << each.size_max;
  }
}

TEST(HarmCheck, IgnoresGrowthWithoutAQuotaAndOfOtherMembers) {
  const etcd::MemberStatus large{.member_id = 1, .db_bytes = 1LL << 40};
  EXPECT_EQ(HarmCheck({.member_id = 1, .quota_bytes = -1}, std::nullopt).Find(&large), "");
  EXPECT_EQ(HarmCheck({.member_id = 2}, std::nullopt).Find(&large), "");
}

TEST(HarmCheck, ForgivesSingleMissingAnswers) {
  const etcd::MemberStatus status;
  HarmCheck check(status, std::nullopt);
  EXPECT_EQ(check.Find(nullptr), "");
  EXPECT_EQ(check.Find(&status), "");
  EXPECT_EQ(check.Find(nullptr), "");
  EXPECT_EQ(check.Find(nullptr), "no_status");
}

TEST(HarmCheck, TellsABlockedMemberFromAnIdleOrBusyMember) {
  HarmCheck check({}, std::nullopt);
  const auto find = [&](std::uint64_t committed, std::uint64_t applied) {
    const etcd::MemberStatus status{.raft_index = committed, .raft_applied_index = applied};
    return check.Find(&status);
  };
  EXPECT_EQ(find(10, 10), "");
  EXPECT_EQ(find(10, 10), "") << "idle";
  EXPECT_EQ(find(11, 10), "") << "a write has just come";
  EXPECT_EQ(find(50, 40), "") << "busy";
  EXPECT_EQ(find(60, 40), "apply_stuck");
}

}  // namespace
}  // namespace warden::snapshot
