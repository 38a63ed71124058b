#include "exporter/base/write_back.h"

#include <fcntl.h>
#include <sys/vfs.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "exporter/base/clock.h"

namespace warden {
namespace {

constexpr std::uint64_t kLocalChunkBytesMax = std::uint64_t{1} << 20;
// On a share, a wait measures the round trip rather than a queue, and small chunks would crawl.
constexpr std::uint64_t kRemoteChunkBytes = std::uint64_t{16} << 20;
// A put can need half a dozen consecutive disk writes, and each one queues behind two chunks.
constexpr Milliseconds kSlowChunkWait{15};
constexpr Milliseconds kFastChunkWait{4};

bool IsOnShare(int descriptor) {
  // NFS, CIFS, SMB2, CephFS and FUSE, as in statfs(2).
  constexpr std::array<std::uint32_t, 5> kTypes = {0x6969, 0xff534d42, 0xfe534d42, 0x00c36400,
                                                   0x65735546};
  struct statfs info = {};
  return ::fstatfs(descriptor, &info) == 0 &&
         std::ranges::count(kTypes, static_cast<std::uint32_t>(info.f_type)) > 0;
}

}  // namespace

void WriteBack::SyncRange(std::uint64_t from, std::uint64_t to, unsigned flags) {
  if (to <= from || error_ != 0) return;  // a length of 0 would mean the whole file
  const auto length = static_cast<off_t>(to - from);
  if (::sync_file_range(descriptor_, static_cast<off_t>(from), length, flags) == 0) return;
  // If the file system or a sandbox rejects the call, only the pacing is lost.
  constexpr std::array kUnsupported = {ENOSYS, EINVAL, ESPIPE, EOPNOTSUPP, EPERM, EINTR};
  if (std::ranges::count(kUnsupported, errno) == 0) error_ = errno;
}

void WriteBack::Start(std::uint64_t size_bytes) {
  SyncRange(chunk_start_, size_bytes, SYNC_FILE_RANGE_WRITE);
}

void WriteBack::FinishChunk(std::uint64_t size_bytes) {
  if (chunk_start_ == 0) is_remote_ = IsOnShare(descriptor_);
  const SteadyTime began = SystemClock().Steady();
  Start(size_bytes);
  SyncRange(0, chunk_start_,
            SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER);
  const Nanoseconds waited = SystemClock().Steady() - began;
  chunk_start_ = size_bytes;
  if (is_remote_) {
    chunk_bytes_ = kRemoteChunkBytes;
  } else if (waited > kSlowChunkWait) {
    chunk_bytes_ = std::max<std::uint64_t>(chunk_bytes_ / kChunkBytesMin / 2, 1) * kChunkBytesMin;
  } else if (waited < kFastChunkWait) {
    chunk_bytes_ = std::min(chunk_bytes_ + kChunkBytesMin, kLocalChunkBytesMax);
  }
}

}  // namespace warden
