#include "exporter/machine/disk_use.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "exporter/machine/preflight.h"
#include "tests/unit/support/has_parts.h"
#include "tests/unit/support/memory_files.h"

namespace warden::machine {
namespace {

class DiskUseTest : public ::testing::Test {
 protected:
  void Write(const Files::Path& path, std::size_t bytes) {
    ASSERT_TRUE(files_.MakeDirectories(path.parent_path()).ok());
    ASSERT_TRUE(WriteAtomically(files_, path, std::string(bytes, 'x')).ok());
  }
  void SetUsed(std::uint64_t bytes) { files_.SetFreeBytes(*files_.CapacityBytes("/") - bytes); }

  testing::MemoryFiles files_;
};

TEST_F(DiskUseTest, TheAdviceConcernsTheLargestPart) {
  Write("/data/member/wal/0-0.wal", 64'000);
  Write("/data/member/wal/0.tmp", 64'000);
  Write("/data/member/snap/db", 35'000);
  SetUsed(164'000);
  const std::string wal = AdviseOnFullDisk(files_, "/data").Format();
  EXPECT_TRUE(testing::HasParts(wal, {"128 kB", "35 kB", "else 1.0 kB", "--snapshot-count"}));
  EXPECT_EQ(wal.find("other files"), std::string::npos) << wal;

  SetUsed(900'000);
  EXPECT_TRUE(testing::HasParts(AdviseOnFullDisk(files_, "/data").Format(),
                                {"else 737 kB", "move other files"}));

  Write("/data/member/snap/db", 700'000);
  EXPECT_TRUE(testing::HasParts(CheckRoom(files_, "/data", UINT64_MAX).status().message(),
                                {"700 kB", "defragment"}));
}

TEST_F(DiskUseTest, ASeparateWalDirectoryCountsWithItsDatabase) {
  Write("/wal/0-0.wal", 64'000);
  Write("/data/member/snap/db", 35'000);
  SetUsed(99'000);
  for (const char* directory : {"/wal", "/data"}) {
    EXPECT_TRUE(testing::HasParts(AdviseOnFullDisk(files_, directory, {"/data", "/wal"}).Format(),
                                  {"64 kB", "35 kB", "else 0 B"}));
  }
}

TEST_F(DiskUseTest, OtherDirectoriesGetNoFigures) {
  Write("/scratch/0.tmp", 64'000);
  EXPECT_EQ(AdviseOnFullDisk(files_, "/scratch").Format().find("WAL"), std::string::npos);
}

}  // namespace
}  // namespace warden::machine
