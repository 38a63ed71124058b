// A program with its arguments, variables and directory, as a service or a pod starts it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/files.h"
#include "exporter/base/result.h"
#include "exporter/machine/etcd_settings.h"

namespace warden::machine {

struct Launch {
  std::vector<std::string> command;
  ProgramFlags environment = {};
  Files::Path directory = "/";

  // The name of the program without its directory; empty without a command.
  std::string Program() const;
  // The value of a variable; empty if it is not set. Fails for variables such as HOME, which
  // systemd or a shell sets at the start.
  Result<std::string> Variable(std::string_view name) const;
};

// Returns the program that runs in the end, behind `sh -c`, `env`, `nice` and similar programs.
// Fails for a shell command that does more than to set variables and the directory.
Result<Launch> Unwrap(Launch launch);

}  // namespace warden::machine
