// The check that a destination must pass, whether it comes from a file or from a flag.
#pragma once

#include <string_view>

#include "exporter/base/result.h"

namespace warden::config {

// Rejects a URL with credentials and an rclone connection string, because a remote appears in
// messages and in rclone's arguments, which every local user can read. Call this before quoting a
// remote. The error never contains any part of it.
Status CheckNoCredentials(std::string_view remote);

}  // namespace warden::config
