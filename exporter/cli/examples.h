// The example command lines in --help, the man page and the CLI reference.
#pragma once

#include <CLI/App.hpp>
#include <string>

namespace warden::cli {

// Returns the command with its parents, such as "etcd-warden backup take".
std::string FullCommandName(const CLI::App& command);

// Returns indented lines, or nothing for a group of commands.
std::string ExamplesOf(const CLI::App& command);

}  // namespace warden::cli
