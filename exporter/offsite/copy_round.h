// The order of the work at a destination. Backups and segments each go through it in rounds of
// their own, so that the upload of a large backup does not hold up the segments.
#pragma once

#include <functional>

#include "exporter/base/result.h"

namespace warden::offsite {

struct CopySteps {
  // Fails if nothing may be written there: the disk is not mounted, or has another owner.
  std::function<Status()> admit;
  std::function<Status()> copy;  // uploads what is pending
  std::function<bool()> is_check_due;
  std::function<Status()> check;  // what it finds missing is pending afterwards
  std::function<Status()> prune;
};

// Returns the first failure. The later steps still run unless the whole destination is out of
// reach: a full destination takes no copy, but can be checked and pruned. The check comes before
// the pruning, so that a lost copy does not count as the successor of a good copy.
Status RunCopyRound(const CopySteps& steps);

}  // namespace warden::offsite
