#include "exporter/base/unified_diff.h"

#include <gtest/gtest.h>

namespace warden {
namespace {

TEST(UnifiedDiff, HasAHunkForEachDistantChange) {
  EXPECT_EQ(UnifiedDiff("a\nb\n", "a\nb\n"), "");
  EXPECT_EQ(UnifiedDiff("", "a\n"), "@@ -0,0 +1,1 @@\n+a\n");
  EXPECT_EQ(UnifiedDiff("1\n2\n3\n4\n5\n6\n7\n8\n9\n", "0\n1\n2\n3\n4\n5\n6\n7\n8\nx\n"),
            "@@ -1,3 +1,4 @@\n+0\n 1\n 2\n 3\n@@ -6,4 +7,4 @@\n 6\n 7\n 8\n-9\n+x\n");
  EXPECT_EQ(UnifiedDiff("a\nb\nc\n", "x\nb\n"), "@@ -1,3 +1,2 @@\n-a\n+x\n b\n-c\n");
}

}  // namespace
}  // namespace warden
