// A drill never runs the daemon's container out of memory.
#include "exporter/drill/memory.h"

#include "tests/unit/drill/drilled.h"
#include "tests/unit/support/has_parts.h"

namespace warden::drill {
namespace {

class DrillMemoryTest : public DrillTest {
 protected:
  void Set(const std::string& path, const std::string& text) {
    std::filesystem::create_directories((dir_ / path).parent_path());
    dir_.Write(path, text + "\n");
  }
  // The limit is that of a parent cgroup, and the page cache has filled it.
  void SetUsageUnder500MbLimit(int megabytes) {
    Set("proc/self/cgroup", "0::/pod/warden");
    Set("sys/fs/cgroup/pod/warden/memory.max", "max");
    Set("sys/fs/cgroup/pod/memory.max", "500000000");
    Set("sys/fs/cgroup/pod/memory.stat",
        "anon_thp 0\nanon " + std::to_string(megabytes) + "000000\nfile 400000000");
  }
};

TEST_F(DrillMemoryTest, TheTightestLimitCounts) {
  EXPECT_FALSE(ReadSpareMemory(dir_.path()));
  Set("proc/meminfo", "MemTotal:  9000000 kB\nMemAvailable:   8000000 kB");
  SetUsageUnder500MbLimit(100);
  EXPECT_EQ(ReadSpareMemory(dir_.path()).value().bytes, 350'000'000U);

  Set("proc/self/cgroup", "5:cpu:/\n4:memory:/docker/hidden\n0::/");
  Set("sys/fs/cgroup/memory/memory.limit_in_bytes", "200000000");
  Set("sys/fs/cgroup/memory/memory.stat", "total_rss 50000000\ntotal_shmem 30000000");
  EXPECT_EQ(ReadSpareMemory(dir_.path()).value().bytes, 100'000'000U);

  Set("proc/meminfo", "MemAvailable:   1000 kB");
  EXPECT_EQ(ReadSpareMemory(dir_.path()).value().bytes, 0U);
}

// The key count and etcd's heap size come from the full-size benchmark at 8 GB.
TEST(EstimateDrillMemory, CoversTheMeasuredUseOfALargeDatabase) {
  const std::string value(4000, 'x');
  mvcc::Census census(mvcc::Compaction{});
  for (int revision = 1; revision <= 1'611'465; ++revision)
    census.Add({.revision = {.main = revision}, .key = "key", .value = value, .version = 1});
  EXPECT_GT(EstimateDrillMemory(census), 761'000'000U);
  EXPECT_LT(EstimateDrillMemory(census), 900'000'000U);
}

TEST_F(DrillMemoryTest, RefusesBeforeRestoringAnything) {
  const backup::Manifest backup = StoreBackup(1);
  SetUsageUnder500MbLimit(440);
  const DrillReceipt report = Run();
  EXPECT_TRUE(report.failed());
  EXPECT_EQ(steps_, (std::vector<std::string>{"choose", "space", "verify", "memory"}));
  EXPECT_TRUE(testing::HasParts(report.error, {"500 MB", "resources.limits.memory"}));
  EXPECT_EQ(QuarantineOf(backup), "");
  EXPECT_EQ(LeftInScratch(), 0U);

  SetUsageUnder500MbLimit(100);
  EXPECT_TRUE(Run().succeeded);
}

TEST_F(DrillMemoryTest, StopsAnEtcdThatOutgrowsTheEstimate) {
  const backup::Manifest backup = StoreBackup(1);
  SetUsageUnder500MbLimit(100);
  drill_.etcd = {Script("hungry",
                        "[ $1 = --version ] && exec echo 'etcd Version: 3.6.4'\n"
                        "echo anon 490000000 >\"${0%/*}/sys/fs/cgroup/pod/memory.stat\"\n"
                        "exec sleep 60")};
  const auto report =
      RunDrill(Request("latest"), {.env = {}, .on_step = {}, .system_root = dir_.path()}, {});
  ASSERT_TRUE(report.ok());
  EXPECT_EQ(report->failed_step, "start");
  EXPECT_LT(report->finished - report->started, Seconds(60)) << "etcd ran to its end";
  EXPECT_TRUE(testing::HasParts(report->error, {"resources.limits.memory"}));
  EXPECT_EQ(QuarantineOf(backup), "");
  EXPECT_EQ(LeftInScratch(), 0U);
}

}  // namespace
}  // namespace warden::drill
