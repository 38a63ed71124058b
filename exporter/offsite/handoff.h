// Connects a producer that pushes its output, like rclone, to a consumer that pulls its input, like
// age, without a file between them.
#pragma once

#include <functional>

#include "exporter/base/result.h"
#include "exporter/offsite/zstd.h"

namespace warden::offsite {

// Runs `produce` on a second thread and `consume` on this one, and waits for both. A failure of
// either reaches the other through its sink or source. The producer's failure is returned first,
// because a broken download also breaks whatever reads it.
//
// Every piece of the source but the last is full, so the consumer finds a whole file header, such
// as age's, in the first piece.
Status HandOff(const std::function<Status(const Sink&)>& produce,
               const std::function<Status(const Source&)>& consume);

}  // namespace warden::offsite
