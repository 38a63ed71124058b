#include "exporter/doctor/data_disk.h"

#include <gtest/gtest.h>

#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/memory_files.h"
#include "tests/unit/support/view_builder.h"

namespace warden::doctor {
namespace {

TEST(DataDisks, AreReportedWhenFullAndOnlyForThisCluster) {
  testing::MemoryFiles files;
  std::vector<machine::InstalledEtcd> installed(2);
  installed[0].peer_urls = testing::MakeMember(2).peer_urls;
  installed[0].data_dir = "/data";
  installed[0].wal_dir = "/wal";
  installed[1].peer_urls = testing::MakeMember(4).peer_urls;
  installed[1].data_dir = "/other";

  files.SetFreeBytes(100'000'000);
  EXPECT_TRUE(CheckDataDisks(files, installed, testing::MakeList(3)).empty());

  files.SetFreeBytes(1'000'000);
  const Findings findings = CheckDataDisks(files, installed, testing::MakeList(3));
  ASSERT_EQ(findings.size(), 2U);
  EXPECT_EQ(WorstOf(findings), Severity::kWarning);
  EXPECT_TRUE(testing::HasParts(findings[0].subject + findings[0].found, {"m2", "/data"}));
  EXPECT_TRUE(testing::HasParts(findings[1].found, {"/wal"}));
}

}  // namespace
}  // namespace warden::doctor
