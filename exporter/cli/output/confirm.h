// The confirmation prompt and the --ignore flag of commands that make risky changes.
#pragma once

#include <CLI/App.hpp>
#include <stop_token>
#include <string>
#include <vector>

#include "exporter/base/result.h"
#include "exporter/cli/output/console.h"

namespace warden::cli {

// Asks whether to continue. Fails if the answer is no, or if standard input is not a terminal.
Status Confirm(Console& console, const std::stop_token& stop);

// Declares --ignore, which accepts a comma-separated list of `checks`.
void DeclareIgnore(CLI::App& app, std::vector<std::string>& ignored,
                   const std::vector<std::string>& checks,
                   const std::string& help = "Continue even if this check fails");

}  // namespace warden::cli
