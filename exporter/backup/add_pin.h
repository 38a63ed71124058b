// The rule for adding a pin, to a local backup and to a copy alike.
#pragma once

#include <vector>

#include "exporter/backup/hold.h"

namespace warden::backup {

// Replaces the pins with the same `by`, except a longer one with another reason. All operators pin
// under one name, so only the reason distinguishes their pins.
inline void AddPin(std::vector<Hold>& pins, const Hold& added) {
  std::erase_if(pins, [&](const Hold& earlier) {
    const bool lasts_longer = added.until && (!earlier.until || *earlier.until > *added.until);
    const bool has_other_reason = !earlier.reason.empty() && earlier.reason != added.reason;
    return earlier.by == added.by && !(lasts_longer && has_other_reason);
  });
  pins.push_back(added);
}

}  // namespace warden::backup
