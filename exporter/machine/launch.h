// A command with its environment and working directory, as a service or a pod starts it.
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

  // The base name of the binary, or an empty string if there is no command.
  std::string Program() const;
  // Returns an empty string for an unset variable. Fails for variables such as HOME, which systemd
  // or a shell sets at startup.
  Result<std::string> Variable(std::string_view name) const;
};

// Strips wrappers such as `sh -c`, `env` and `nice`, and returns the command that they run. Fails
// if a shell command does more than set variables and the working directory.
Result<Launch> Unwrap(Launch launch);

}  // namespace warden::machine
