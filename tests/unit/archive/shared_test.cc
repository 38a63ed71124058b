#include "exporter/archive/shared.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <random>

#include "exporter/offsite/hosts.h"
#include "tests/unit/archive/recorded.h"
#include "tests/unit/support/temp_dir.h"

namespace warden::archive {
namespace {

// One revision is written per minute.
Range RangeOfMinutes(int from, int to) {
  return {.chain = "chain",
          .first_revision = from,
          .last_revision = to,
          .from = WallTime(std::chrono::minutes(from)),
          .to = WallTime(std::chrono::minutes(to)),
          .gap = "restarted"};
}

ArchiveListing ListingOfOneChain() {
  return {.chains = {{.id = "chain"}}};
}

TEST(SharedRanges, HaveAGapExactlyWhereNoHostHasRecorded) {
  std::mt19937 random(92);
  for (int trial = 0; trial < 200; ++trial) {
    Coverage coverage{.ranges = {RangeOfMinutes(0, 2), RangeOfMinutes(1, 3)}};
    for (int i = 0; i < 8; ++i) {
      const auto from = static_cast<int>(random() % 80);
      coverage.ranges.push_back(RangeOfMinutes(from, from + 1 + static_cast<int>(random() % 19)));
    }
    const Coverage recorded = coverage;
    ASSERT_TRUE(JoinConcurrentRanges(ListingOfOneChain(), coverage));
    for (Seconds at(0); at < std::chrono::minutes(100); at += Seconds(30)) {
      const auto has_time = [&](const Range& range) {
        return range.from <= WallTime(at) && WallTime(at) <= range.to;
      };
      ASSERT_EQ(std::ranges::count_if(coverage.ranges, has_time),
                std::ranges::any_of(recorded.ranges, has_time) ? 1 : 0);
    }
    ASSERT_TRUE(std::ranges::is_sorted(coverage.ranges, {}, &Range::from));
    ASSERT_EQ(std::ranges::count(coverage.ranges, "", &Range::gap), 1);
  }
}

TEST(SharedRanges, NeverJoinTwoHistories) {
  Coverage coverage{.ranges = {RangeOfMinutes(0, 9), RangeOfMinutes(5, 20)}};
  coverage.ranges.back().era.number = 1;
  EXPECT_FALSE(JoinConcurrentRanges(ListingOfOneChain(), coverage));
  EXPECT_EQ(coverage.ranges.size(), 2U);
}

TEST(SharedRanges, HideOnlyTheLocalGapsThatTheyCover) {
  Coverage local{.ranges = {RangeOfMinutes(0, 5), RangeOfMinutes(7, 9), RangeOfMinutes(15, 20)}};
  DropCoveredGaps({.ranges = {RangeOfMinutes(0, 12), RangeOfMinutes(14, 20)}}, local);
  EXPECT_TRUE(local.ranges[1].gap.empty());
  EXPECT_FALSE(local.ranges[2].gap.empty());
}

struct SharedDirectory {
  testing::TempDir dir;
  PosixFiles files;
};

class AbandonedArchiveTest : public ::testing::Test,
                             protected SharedDirectory,
                             protected ArchiveWriter {
 protected:
  AbandonedArchiveTest() : ArchiveWriter(files, dir / "retired") {
    testing::History history(3);
    history.Play(10);
    Record(history, 5, 1);
    const ArchiveListing listing = *store_.List();
    chain_ = listing.chains.front();
    std::filesystem::create_directory(destination_.remote);
    const ArchiveDestination destination(store_, catalogue_, destination_, {});
    UploadBatch batch = destination.NewBatch();
    for (const SegmentFile& file : listing.segments) EXPECT_TRUE(batch.Add(file, "", Soon()).ok());
    EXPECT_TRUE(batch.Add(chain_).ok());
    EXPECT_EQ(batch.Send(Soon()).message(), "");
  }

  static Deadline Soon() { return {.at = SystemClock().Steady() + Seconds(60)}; }
  // Runs another host's hourly check, and counts the files that remain.
  std::ptrdiff_t PruneWith(const offsite::HostTable& hosts) {
    EXPECT_TRUE(hosts.Save(files, dir / "other", "far").ok());
    const ArchiveStore store(files, dir / "other");
    const ArchiveDestination destination(store, dir / "other", destination_, {});
    EXPECT_EQ(
        destination.Check({.until = {{"own", 1}}}, {.prunes = true}, Soon()).status().message(),
        "");
    return std::distance(std::filesystem::directory_iterator(dir / "far/archive"), {});
  }

  config::DestinationConfig destination_{.name = "far", .remote = dir / "far"};
  Chain chain_;
};

TEST_F(AbandonedArchiveTest, IsDeletedOnlyIfItIsOldAndNoHostListsIt) {
  offsite::HostTable hosts{.own = {.id = "other"}, .archive_cutoff = chain_.covered + Seconds(60)};
  const std::ptrdiff_t all = PruneWith(hosts);
  ASSERT_GT(all, 1);
  destination_.retention.emplace().is_cluster_wide = true;
  EXPECT_EQ(PruneWith({.own = hosts.own, .archive_cutoff = chain_.covered - Seconds(1)}), all);
  hosts.others = {{.record = {.chains = {chain_.id}}}};
  EXPECT_EQ(PruneWith(hosts), all);

  hosts.others.clear();
  EXPECT_EQ(PruneWith(hosts), 1);
  EXPECT_EQ(PruneWith(hosts), 0);
}

}  // namespace
}  // namespace warden::archive
