// Serves the requests of daemon_request.h next to a running daemon, with its configuration, its
// backup directory and its access to the destinations. It changes no member.
#pragma once

#include <stop_token>
#include <string>

#include "exporter/base/result.h"

namespace warden::recover {

// Reads standard input until it ends or stays silent.
Status ServeDaemonAgent(const std::string& config_file, const std::string& version,
                        const std::stop_token& stop);

}  // namespace warden::recover
