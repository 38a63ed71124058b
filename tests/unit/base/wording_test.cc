#include "exporter/base/wording.h"

#include <gtest/gtest.h>

namespace warden {
namespace {

constexpr WallTime kQuarterPastTen{Seconds(1'795'428'900)};  // 2026-11-23T10:15:00Z

TEST(Relative, RoundsAsPeopleDo) {
  struct Case {
    Nanoseconds age;
    const char* text;
  };
  constexpr Seconds kDay{24 * 3600};
  const Case cases[] = {
      {Seconds(0), "just now"},         {Milliseconds(999), "just now"},
      {Milliseconds(-999), "just now"}, {Seconds(1), "1 s ago"},
      {Seconds(119), "119 s ago"},      {Seconds(120), "2 min ago"},
      {Seconds(7199), "119 min ago"},   {Seconds(7200), "2 h ago"},
      {2 * kDay, "2 days ago"},         {59 * kDay, "59 days ago"},
      {75 * kDay, "2 months ago"},      {-Seconds(90), "in 90 s"},
      {-3 * kDay, "in 3 days"},
  };
  for (const Case& c : cases) EXPECT_EQ(Relative(kQuarterPastTen - c.age, kQuarterPastTen), c.text);
}

TEST(ComesBefore, CountsNumbersAsNumbers) {
  const char* const sorted[] = {"", "a", "a9", "a10", "a10b", "b", "node-9", "node-10", "node-x"};
  for (std::size_t i = 0; i < std::size(sorted); ++i) {
    for (std::size_t j = 0; j < std::size(sorted); ++j) {
      EXPECT_EQ(ComesBefore(sorted[i], sorted[j]), i < j) << sorted[i] << " " << sorted[j];
    }
  }
}

}  // namespace
}  // namespace warden
