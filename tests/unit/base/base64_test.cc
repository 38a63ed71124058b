#include "exporter/base/base64.h"

#include <gtest/gtest.h>

namespace warden {
namespace {

TEST(FormatBase64, IsThatOfTheStandard) {
  EXPECT_EQ(FormatBase64(""), "");
  EXPECT_EQ(FormatBase64("f"), "Zg==");
  EXPECT_EQ(FormatBase64("fo"), "Zm8=");
  EXPECT_EQ(FormatBase64("foo"), "Zm9v");
  EXPECT_EQ(FormatBase64("foobar"), "Zm9vYmFy");
  EXPECT_EQ(FormatBase64("\xff\xfe\xfd"), "//79");
}

}  // namespace
}  // namespace warden
