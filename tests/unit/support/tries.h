// Repeats a check that must beat a short limit of real time.
#pragma once

namespace warden::testing {

// Returns whether `check` returns true in one of eight tries. A busy machine can spoil a try. Use
// this function only where a fault of the product spoils every try.
template <typename Check>
bool PassesOnce(Check check) {
  constexpr int kTriesMax = 8;
  for (int tries = 0; tries < kTriesMax; ++tries) {
    if (check()) return true;
  }
  return false;
}

}  // namespace warden::testing
