#include "exporter/snapshot/seekable.h"

#include <gtest/gtest.h>

#include <random>
#include <thread>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/offsite/zstd.h"
#include "tests/unit/support/memory_file.h"

namespace warden::snapshot {
namespace {

std::string SparseNoise(std::size_t size) {
  std::mt19937 random(size);
  std::string content(size, 'x');
  for (std::size_t at = 0; at < size; at += 61) content[at] = static_cast<char>(random());
  return content;
}

std::string ToSeekable(const std::string& content) {
  std::string file;
  const auto append = [&](std::span<const std::byte> bytes) {
    file += AsText(bytes);
    return Status();
  };
  EXPECT_TRUE(WriteSeekable(testing::MemoryFile(content), append, {}).ok());
  return file;
}

Result<std::string> ReadSlice(const ReadableFile& file, std::size_t offset, std::size_t size) {
  std::string bytes(size, '\0');
  WARDEN_ASSIGN_OR_RETURN(const std::size_t count,
                          file.ReadAt(offset, std::as_writable_bytes(std::span(bytes))));
  bytes.resize(count);
  return bytes;
}

Result<std::string> FromSeekable(const std::string& file) {
  WARDEN_ASSIGN_OR_RETURN(const auto opened,
                          OpenSeekable(std::make_unique<testing::MemoryFile>(file), "file"));
  return ReadSlice(*opened, 0, opened->State()->size_bytes + 1);
}

TEST(SeekableTest, IsOrdinaryZstdAroundFrameBoundaries) {
  constexpr std::size_t kFrame = kSeekableFrameBytes;
  for (const std::size_t size : {std::size_t{1}, kFrame - 1, kFrame, kFrame + 1, 2 * kFrame + 32}) {
    const std::string content = SparseNoise(size);
    const std::string file = ToSeekable(content);
    EXPECT_TRUE(*FromSeekable(file) == content) << size;

    std::string unpacked(size, '\0');
    EXPECT_TRUE(offsite::DecompressExactly(file, unpacked) && unpacked == content) << size;
  }
}

TEST(SeekableTest, ServesConcurrentRandomReadsBeyondItsCache) {
  const std::string content = SparseNoise((kSeekableCachedFrames + 4) * kSeekableFrameBytes + 32);
  const auto file =
      OpenSeekable(std::make_unique<testing::MemoryFile>(ToSeekable(content)), "file");
  ASSERT_TRUE(file.ok());
  const auto read = [&](unsigned seed) {
    std::mt19937 random(seed);
    for (int i = 0; i < 100; ++i) {
      const std::size_t offset = random() % content.size();
      const std::size_t size = random() % kSeekableFrameBytes;
      EXPECT_TRUE(*ReadSlice(**file, offset, size) == content.substr(offset, size)) << offset;
    }
  };
  const std::jthread other(read, 1U);
  read(2);
}

TEST(SeekableTest, NeverReturnsWrongBytesFromADamagedFile) {
  const std::string content = SparseNoise(4096);
  const std::string file = ToSeekable(content);
  for (std::size_t at = 0; at < file.size(); ++at) {
    EXPECT_EQ(FromSeekable(file.substr(0, at)).status().code(), Code::kDataLoss) << at;
    for (int bit = 0; bit < 8; ++bit) {
      std::string damaged = file;
      damaged[at] = static_cast<char>(damaged[at] ^ (1 << bit));
      const Result<std::string> read = FromSeekable(damaged);
      EXPECT_TRUE(read.ok() ? *read == content : read.error().code() == Code::kDataLoss) << at;
    }
  }
}

}  // namespace
}  // namespace warden::snapshot
