// What the tests share that run the programs which pack and copy.
#pragma once

#include <string>
#include <string_view>

#include "exporter/base/clock.h"
#include "exporter/base/sha256.h"
#include "exporter/base/text.h"

namespace warden::offsite {

inline Deadline Patience() {
  return {.at = SystemClock().Steady() + Seconds(60), .stop = {}};
}

inline std::string Sha256Of(std::string_view text) {
  Sha256 digest;
  digest.Add(text);
  return FormatHex(digest.Digest());
}

}  // namespace warden::offsite
