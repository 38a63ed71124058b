// The agent that `recover` starts on each member's host. It runs the steps listed in request.h.
#pragma once

#include <stop_token>
#include <string>

#include "exporter/base/result.h"

namespace warden::recover {

// Serves requests on standard input until it is closed or the peer goes silent. A step that has
// started is finished even then; only the operator's interrupt ends its waits. The journal and the
// files of an unfinished restore stay in /var/lib/etcd-warden-recover or, for a pod or container,
// in .etcd-warden on the member's volume. Scratch files are removed.
Status ServeAgent(const std::string& version, const std::stop_token& stop);

}  // namespace warden::recover
