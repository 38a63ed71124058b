#include "exporter/offsite/copy_round.h"

#include <utility>

#include "exporter/offsite/copy.h"

namespace warden::offsite {

Status RunCopyRound(const CopySteps& steps) {
  WARDEN_RETURN_IF_ERROR(steps.admit());
  Status failure;
  const auto can_continue_after = [&](Status step) {
    const bool is_reachable = !IsAboutDestination(step.code());
    if (failure.ok()) failure = std::move(step);
    return is_reachable;
  };
  if (!can_continue_after(steps.copy())) return failure;
  if (steps.is_check_due()) {
    if (!can_continue_after(steps.check())) return failure;
    if (failure.ok() && !can_continue_after(steps.copy())) return failure;
  }
  can_continue_after(steps.prune());
  return failure;
}

}  // namespace warden::offsite
