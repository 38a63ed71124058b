#include "exporter/upkeep/disk_room.h"

#include <gtest/gtest.h>

#include "tests/unit/support/memory_files.h"

namespace warden::upkeep {
namespace {

// etcd copies the pages in use to a second file, and exits if that fills the disk.
TEST(RoomToDefragment, DependsOnThePagesInUse) {
  testing::MemoryFiles files;
  machine::InstalledEtcd etcd;
  etcd.data_dir = "/var/lib/etcd";
  etcd.peer_urls = {"http://127.0.0.1:2380"};
  ASSERT_TRUE(files.MakeDirectories(etcd.data_dir).ok());
  files.SetFreeBytes(500'000'000);
  MemberSpace space;
  space.member.peer_urls = etcd.peer_urls;
  space.file_bytes = 1'000'000'000;

  space.free_bytes = 100'000'000;
  EXPECT_EQ(CheckRoomToDefragment(files, std::vector{etcd}, space).severity, Severity::kError);
  space.free_bytes = 900'000'000;
  EXPECT_EQ(CheckRoomToDefragment(files, std::vector{etcd}, space).severity, Severity::kOk);
}

}  // namespace
}  // namespace warden::upkeep
