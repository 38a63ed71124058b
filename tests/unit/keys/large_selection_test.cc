// Tests that the checks of Kubernetes objects also cover a selection that is not kept in memory.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/unit/keys/guards_fixture.h"

namespace warden::keys {
namespace {

using LargeSelectionTest = GuardsTest;

TEST_F(LargeSelectionTest, DoesNotReplaceAClaimThatHasALiveVolume) {
  std::vector<OldKey> old = {{.key = claim_, .value = Claim("old")}};
  for (char name = 'a'; name <= 't'; ++name) {
    old.push_back({.key = std::string("/filler/") + name, .value = std::string(1'000'000, name)});
    edits_.Put(old.back().key, old.back().value);
  }
  SetSnapshot(old);
  edits_.Put(claim_, Claim("new"));
  edits_.Put(volumes_ + "new", Volume("new", "Delete"));
  edits_.Put(volumes_ + "old", Volume("old", "Retain"));
  options_.with_changed = true;
  ASSERT_EQ(CompareWith(options_.selection, true).differences.at(0).record, nullptr);

  EXPECT_EQ(Restore().code(), Code::kAborted);
  EXPECT_EQ(edits_.ValueOf(claim_), Claim("new"));
}

}  // namespace
}  // namespace warden::keys
