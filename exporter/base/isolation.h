// Restrictions for a process that handles private keys.
#pragma once

#include "exporter/base/result.h"

namespace warden {

// Permanently forbids this process and its children to open sockets, including the Unix sockets of
// a container runtime. Also disables its core dumps. Call it before starting any thread.
Status IsolateProcess();

}  // namespace warden
