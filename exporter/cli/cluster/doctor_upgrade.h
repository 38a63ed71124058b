// `doctor --upgrade-to`.
#pragma once

#include <string>

#include "exporter/cli/command.h"
#include "exporter/cli/restore/recover.h"

namespace warden::cli {

// Prints the findings and the verdict, and returns the exit code.
int RunUpgradeCheck(Console& console, const std::string& binary, const ConnectionFlags& connection,
                    const SshFlags& ssh, Format format);

}  // namespace warden::cli
