// Serves the daemon's reports to `status` and `doctor` on a local socket.
#pragma once

#include "exporter/app/host.h"
#include "exporter/base/local_socket.h"
#include "exporter/http/server.h"

namespace warden::app {

// Logs a warning and returns null if the socket cannot be created. `host` must outlive the server.
std::unique_ptr<LocalServer> ServeLocalReports(Host& host, const Files::Path& config_file,
                                               const http::Options& http);

}  // namespace warden::app
