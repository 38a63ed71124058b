#include "exporter/backup/erase.h"

#include <gtest/gtest.h>

#include "tests/unit/backup/fault_worlds.h"

namespace warden::backup {
namespace {

TEST(EraseTest, AnInterruptedDeletionLeavesAllOrNothing) {
  std::string id;
  const FaultLoop loop{
      .prepare = [&](Files& files) { id = StoreVerified(files, kDirectory, 1).id; },
      .act = [&](Files& files) { return EraseBackup(files, kDirectory, id, false, kNow); },
      .check =
          [&](Files& files, bool ok, const std::string& when) {
            testing::RecordingLogger log;
            EXPECT_TRUE(Catalogue::Open(files, kDirectory, log).ok()) << when;
            const bool is_gone = ListFilesOfBackup(files, kDirectory, id)->empty();
            EXPECT_TRUE(is_gone || (!ok && ReadBackup(files, kDirectory, id).ok())) << when;
          }};
  EXPECT_GE(loop.RunAll(), 3);
}

TEST(EraseTest, YieldsToAPinThatWasAddedAfterThePreview) {
  testing::MemoryFiles disk;
  const std::string id = StoreVerified(disk, kDirectory, 1).id;
  ASSERT_TRUE(Pin(disk, kDirectory, id, {.by = "manual"}).ok());
  EXPECT_EQ(EraseBackup(disk, kDirectory, id, false, kNow).code(), Code::kAborted);
  EXPECT_TRUE(ReadBackup(disk, kDirectory, id).ok());
}

}  // namespace
}  // namespace warden::backup
