// Connects code that pushes bytes to code that pulls them.
#pragma once

#include <functional>

#include "exporter/offsite/zstd.h"

namespace warden::offsite {

// Runs `produce` in a thread, and `consume` in this one. The source fails if `produce` does, and
// the sink once `consume` has returned. The source stays valid after that, because a thread that
// hangs on a network share may still have it. Returns the failure of the side that has ended first.
Status RunPipe(const std::function<Status(const Sink&)>& produce,
               const std::function<Status(Source)>& consume);

}  // namespace warden::offsite
