// A mounted share whose server is gone blocks every system call, and nothing can interrupt such a
// call. So an access to a directory at a destination runs in a thread that can be left behind.
#pragma once

#include <functional>
#include <stop_token>
#include <string>

#include "exporter/base/clock.h"
#include "exporter/base/result.h"

namespace warden::offsite {

// Runs `access`, which must own everything that it uses. kUnavailable: it has not ended in time, or
// an earlier access to the directory still hangs.
Status AccessShare(const std::string& directory, std::function<Status()> access,
                   const Deadline& deadline);

// Asks the file system of a destination for an answer, for some seconds. Succeeds if the remote is
// not a directory of this machine, and if the directory is missing.
Status PingShare(const std::string& remote, const std::stop_token& stop = {});

}  // namespace warden::offsite
