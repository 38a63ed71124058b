#include "exporter/disk/reservation.h"

#include <gtest/gtest.h>

#include "tests/unit/support/memory_files.h"

namespace warden::disk {
namespace {

class ReservationTest : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kFloor = 500'000'000;
  static Request Upkeep(std::uint64_t bytes) {
    return {Purpose::kUpkeep, bytes, {config::MinFree{.bytes = kFloor}}};
  }
  ReservationTest() { EXPECT_TRUE(files_.MakeDirectories("/b").ok()); }

  testing::MemoryFiles files_;
};

TEST_F(ReservationTest, UnwrittenBytesAreUnavailableToOtherWork) {
  files_.SetFreeBytes(kFloor + kMarginBytes + 1'000);
  auto first = Reservation::Make(files_, "/b/first", Upkeep(700));
  ASSERT_TRUE(first.ok());
  EXPECT_EQ(Reservation::Make(files_, "/b/second", Upkeep(301)).status().code(),
            Code::kResourceExhausted);

  ASSERT_TRUE(WriteAtomically(files_, "/b/first", std::string(400, 'x')).ok());
  files_.SetFreeBytes(kFloor + kMarginBytes + 600);
  EXPECT_TRUE(CheckSpace(files_, "/b", Upkeep(300)).ok());
  EXPECT_FALSE(CheckSpace(files_, "/b", Upkeep(301)).ok());
  first->reset();
  EXPECT_TRUE(CheckSpace(files_, "/b", Upkeep(600)).ok());
}

TEST_F(ReservationTest, ARefusalReportsTheShortfall) {
  files_.SetFreeBytes(kFloor + kMarginBytes);
  EXPECT_NE(CheckSpace(files_, "/b", Upkeep(25'000)).cause().find("25 kB"), std::string::npos);
}

TEST_F(ReservationTest, AWriterStopsAboveTheFloorWhileAnotherProcessFillsTheDisk) {
  constexpr std::uint64_t kChunk = 32'768;
  for (const std::uint64_t reserved : {0, 80'000'000}) {
    std::uint64_t free_bytes = kFloor + 100'000'000;
    files_.SetFreeBytes(free_bytes);
    const auto space = Reservation::Make(files_, "/b/file", Upkeep(reserved));
    ASSERT_TRUE(space.ok());
    while ((*space)->Consume(kChunk).ok()) {
      free_bytes -= 2 * kChunk;
      ASSERT_GT(free_bytes, kFloor);
      files_.SetFreeBytes(free_bytes);
    }
  }
}

}  // namespace
}  // namespace warden::disk
