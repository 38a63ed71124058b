// Every fsync costs a journal commit, which is far larger than a typical revision. This token
// bucket lets the archive sync occasional writes promptly, and makes it batch a steady stream.
#pragma once

#include <algorithm>

#include "exporter/base/clock.h"

namespace warden::archive {

class SyncCredit {
 public:
  bool IsAvailable(SteadyTime now) const { return empty_at_ + kRefill <= now; }
  void Spend(SteadyTime now) {
    empty_at_ = std::min(now, std::max(empty_at_, now - kBurst * kRefill) + kRefill);
  }

 private:
  // Longer than the interval of batched syncs, so that a steady stream never earns credit.
  static constexpr Seconds kRefill{10};
  static constexpr int kBurst = 10;

  SteadyTime empty_at_ = SteadyTime::min();
};

}  // namespace warden::archive
