// If the server of a network share is down, system calls on it block and cannot be interrupted. So
// each access to a destination directory runs in a thread that can be abandoned.
#pragma once

#include <functional>
#include <stop_token>
#include <string>

#include "exporter/base/clock.h"
#include "exporter/base/result.h"

namespace warden::offsite {

// Runs `access`, which must own everything that it uses. Fails with kUnavailable if it times out,
// or if an earlier access to the directory is still hanging.
Status AccessShare(const std::string& directory, std::function<Status()> access,
                   const Deadline& deadline);

// Waits a few seconds for the destination's file system to respond. Also succeeds if the remote is
// not a local path, or if the directory is missing.
Status PingShare(const std::string& remote, const std::stop_token& stop = {});

}  // namespace warden::offsite
