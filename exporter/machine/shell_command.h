// Interprets the script of `sh -c`, as far as its effect is certain without running it.
#pragma once

#include <string_view>

#include "exporter/base/result.h"
#include "exporter/machine/launch.h"

namespace warden::machine {

// Returns the last command of the script that `shell` runs. Supports quotes, variables and
// redirections. Earlier commands must be `cd`, `export`, or ones that cannot affect etcd's
// settings, such as `mkdir`. Fails for anything else.
Result<Launch> ReadShellCommand(std::string_view script, Launch shell);

}  // namespace warden::machine
