// The parts of `doctor` that other commands use, such as `init` to check a new installation.
#pragma once

#include <stop_token>
#include <string>

#include "exporter/base/finding.h"
#include "exporter/cli/output/output.h"
#include "exporter/offsite/round_trip.h"

namespace warden::cli {

// Unless the format is JSON, prints the checks that need attention, and the number of all checks.
Result<Findings> CheckNewInstallation(Console& console, Format format,
                                      const std::string& config_file,
                                      const std::string& listen_address,
                                      const offsite::RecoveryKit& kit, const std::stop_token& stop);

void PrintChecks(Console& console, const Findings& checks);
int ExitCodeOf(const Findings& checks);
Json ChecksToJson(const Findings& checks, const CommandPrinter& printer = FormatInvocation);

// For commands that run without a configuration: if this host has one, prints what the command
// cannot see without it.
void NoteUnusedConfig(Console& console);

}  // namespace warden::cli
