#include "exporter/base/number.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <limits>
#include <string>

namespace warden {
namespace {

TEST(Number, IsTheWholeText) {
  EXPECT_EQ(ParseNumber<int>("0"), 0);
  EXPECT_EQ(ParseNumber<int>("007"), 7);
  EXPECT_EQ(ParseNumber<int>("-12"), -12);
  EXPECT_EQ(ParseNumber<double>("0.25"), 0.25);
  EXPECT_EQ(ParseNumber<double>("1e3"), 1000);
  for (const std::string text : {"", " ", "1 ", " 1", "+1", "-", "--1", "1x", "x1", "0x1", "1,0"}) {
    EXPECT_EQ(ParseNumber<int>(text), std::nullopt) << text;
    EXPECT_EQ(ParseNumber<double>(text), std::nullopt) << text;
  }
  EXPECT_EQ(ParseNumber<int>("1.0"), std::nullopt);
  EXPECT_EQ(ParseNumber<int>(std::string("1\0", 2)), std::nullopt);
}

TEST(Number, HasASignOnlyBelowZero) {
  EXPECT_EQ(ParseNumber<int>("-0"), std::nullopt);
  EXPECT_EQ(ParseNumber<double>("-0.0"), std::nullopt);
  EXPECT_EQ(ParseNumber<std::uint64_t>("-1"), std::nullopt);
  EXPECT_EQ(ParseNumber<std::uint64_t>("-0"), std::nullopt);
}

TEST(Number, FitsItsType) {
  const std::uint64_t most = std::numeric_limits<std::uint64_t>::max();
  EXPECT_EQ(ParseNumber<std::uint64_t>("18446744073709551615"), most);
  EXPECT_EQ(ParseNumber<std::uint64_t>("18446744073709551616"), std::nullopt);
  EXPECT_EQ(ParseNumber<std::uint16_t>("65536"), std::nullopt);
  EXPECT_EQ(ParseNumber<int>("-2147483649"), std::nullopt);
  for (const std::string text : {"1e999", "-1e999", "inf", "-inf", "nan", "infinity"}) {
    EXPECT_EQ(ParseNumber<double>(text), std::nullopt) << text;
  }
}

TEST(Number, CanBeHexadecimal) {
  EXPECT_EQ(ParseNumber<std::uint64_t>("cdf818194E3A8C32", 16), 0xcdf818194e3a8c32U);
  EXPECT_EQ(ParseNumber<unsigned char>("fF", 16), 0xff);
  EXPECT_EQ(ParseNumber<unsigned char>("100", 16), std::nullopt);
  EXPECT_EQ(ParseNumber<std::uint64_t>("0x1", 16), std::nullopt);
  EXPECT_EQ(ParseNumber<std::uint64_t>("g", 16), std::nullopt);
}

TEST(Number, StaysInItsRange) {
  EXPECT_EQ(ParseNumberIn("1", 1, 3), 1);
  EXPECT_EQ(ParseNumberIn("3", 1, 3), 3);
  EXPECT_EQ(ParseNumberIn("0", 1, 3), std::nullopt);
  EXPECT_EQ(ParseNumberIn("4", 1, 3), std::nullopt);
  EXPECT_EQ(ParseNumberIn("2x", 1, 3), std::nullopt);
  EXPECT_EQ(ParsePort("65535"), 65535);
  EXPECT_EQ(ParsePort("0"), std::nullopt);
}

TEST(Number, CanBeTakenFromTheFront) {
  std::string_view text = "12h";
  EXPECT_EQ(TakeNumber<int>(text), 12);
  EXPECT_EQ(text, "h");
  EXPECT_EQ(TakeNumber<int>(text), std::nullopt);
  EXPECT_EQ(text, "h");
  text = "99999999999h";
  EXPECT_EQ(TakeNumber<int>(text), std::nullopt);
  EXPECT_EQ(text, "99999999999h");
}

}  // namespace
}  // namespace warden
