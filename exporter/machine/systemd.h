// Queries a running systemd for its services, and runs commands such as systemctl.
#pragma once

#include <functional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/result.h"
#include "exporter/machine/etcd_settings.h"

namespace warden::machine {

// The effective settings of a service, with all specifiers expanded.
struct LoadedUnit {
  std::string name;
  std::vector<Files::Path> files;  // the unit and its drop-ins, in the order in which they apply
  bool needs_reload = false;       // a file has changed since systemd has read it
  std::string user;
  std::string group;
  std::string working_directory;
  ProgramFlags environment;                    // with the variables that systemd gives all services
  std::vector<std::string> environment_files;  // an optional file has the prefix "-"
  std::string command;                         // the words of ExecStart, joined without quotes
};

// Returns the services that systemd has loaded, and those with these names. Returns none if no
// systemd runs.
using UnitQuery = std::function<Result<std::vector<LoadedUnit>>(const std::vector<std::string>&)>;
Result<std::vector<LoadedUnit>> AskSystemd(const std::vector<std::string>& names);

// Reads the output of `systemctl show`, and that of `systemctl show-environment`. Leaves out units
// that are masked or missing.
std::vector<LoadedUnit> ParseShownUnits(std::string_view shown, std::string_view environment);

// Runs a command such as systemctl, and returns its standard output. Fails unless it exits with 0.
Result<std::string> ReadOutput(std::vector<std::string> argv, Seconds timeout,
                               const std::stop_token& stop = {}, std::string_view input = {});

}  // namespace warden::machine
