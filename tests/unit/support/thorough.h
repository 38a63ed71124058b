// How much of a long test is done.
#pragma once

#include <cstdlib>

namespace warden::testing {

// How far apart the operations are that a test lets fail in turn. All of them take minutes, and are
// for `tests/run --thorough`, which sets this variable.
inline int FaultStep(int otherwise) {
  return std::getenv("WARDEN_THOROUGH") == nullptr ? otherwise : 1;
}

}  // namespace warden::testing
