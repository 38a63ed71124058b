// Serves the requests of request.h on the machine of a member.
#pragma once

#include <stop_token>
#include <string>

#include "exporter/base/result.h"

namespace warden::recover {

// Reads standard input until it ends or stays silent, and never ends within a step. The journal and
// the files of an unfinished restore stay in /var/lib/etcd-warden-recover, or in a helper in
// .etcd-warden of the member's volume. Other files are removed.
Status ServeAgent(const std::string& version, const std::stop_token& stop);

}  // namespace warden::recover
