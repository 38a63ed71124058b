// Compiler bugs that CMakeLists.txt works around, and that would otherwise only show as slowness.
#include <gtest/gtest.h>

#include <type_traits>

namespace warden {
namespace {

// The standard library chooses between a loop and memcpy with such a branch. Clang 14 only gets the
// call wrong as a condition, so this cannot simply return its result.
constexpr int CountCompileTimeBranches() {
  int taken = 0;
  if (std::is_constant_evaluated()) ++taken;
  return taken;
}

TEST(Toolchain, TakesCompileTimeBranchesOnlyAtCompileTime) {
  static_assert(CountCompileTimeBranches() == 1);
  EXPECT_EQ(CountCompileTimeBranches(), 0);
}

}  // namespace
}  // namespace warden
