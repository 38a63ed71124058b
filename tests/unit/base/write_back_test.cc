#include "exporter/base/write_back.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cerrno>
#include <vector>

#include "exporter/base/posix_file.h"

namespace warden {
namespace {

// A disk that writes nothing until someone waits for it.
struct LazyDisk {
  off_t flushed = 0;
  off_t backlog_max = 0;
  int next_error = 0;
};
thread_local LazyDisk* lazy_disk = nullptr;

class WriteBackTest : public ::testing::Test {
 protected:
  void SetUp() override { lazy_disk = &disk_; }
  void TearDown() override { lazy_disk = nullptr; }

  LazyDisk disk_;
  PosixWritableFile file_{"file", Descriptor(static_cast<int>(::syscall(SYS_memfd_create, "", 0)))};
  const std::vector<std::byte> bytes_ = std::vector<std::byte>(std::size_t{20} << 20);
};

TEST_F(WriteBackTest, EvenOneLargeAppendStaysCloseToTheDisk) {
  ASSERT_TRUE(file_.Append(bytes_).ok());
  EXPECT_LE(disk_.backlog_max, 2 << 20);
  EXPECT_GE(disk_.flushed, 18 << 20);
}

TEST_F(WriteBackTest, AFailureThatTheKernelReportsOnceAlsoFailsTheSync) {
  disk_.next_error = ENOSPC;
  EXPECT_EQ(file_.Append(bytes_).code(), Code::kResourceExhausted);
  EXPECT_EQ(file_.Sync().code(), Code::kResourceExhausted);
}

TEST_F(WriteBackTest, WorksWithoutKernelSupport) {
  disk_.next_error = ENOSYS;
  EXPECT_TRUE(file_.Append(bytes_).ok());
  EXPECT_TRUE(file_.Sync().ok());
}

}  // namespace
}  // namespace warden

// NOLINTNEXTLINE(readability-identifier-naming): replaces the function of the C library
extern "C" int sync_file_range(int fd, off64_t offset, off64_t count, unsigned flags) {
  warden::LazyDisk* disk = warden::lazy_disk;
  if (disk == nullptr || (flags & SYNC_FILE_RANGE_WAIT_AFTER) == 0) return 0;
  disk->backlog_max = std::max(disk->backlog_max, ::lseek(fd, 0, SEEK_CUR) - disk->flushed);
  disk->flushed = offset + count;
  errno = std::exchange(disk->next_error, 0);
  return errno == 0 ? 0 : -1;
}
