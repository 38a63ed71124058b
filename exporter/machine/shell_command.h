// Reads the script of `sh -c`, as far as its effect is certain without running it.
#pragma once

#include <string_view>

#include "exporter/base/result.h"
#include "exporter/machine/launch.h"

namespace warden::machine {

// Returns the last command of the script, which `shell` runs. The script can have quotes, variables
// and redirections, and before its last command `cd`, `export` and commands that set nothing, such
// as `mkdir`. Fails for everything else.
Result<Launch> ReadShellCommand(std::string_view script, Launch shell);

}  // namespace warden::machine
