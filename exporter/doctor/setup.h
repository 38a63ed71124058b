// Checks how etcd-warden is set up on this host: its configuration and its daemon.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/base/result.h"
#include "exporter/doctor/access.h"
#include "exporter/doctor/running_daemon.h"
#include "exporter/doctor/snippets.h"

namespace warden::doctor {

struct ConfigReport {
  bool is_usable = false;  // the file is valid, and this host has the binaries that it needs
  std::vector<std::string> messages;  // errors, warnings and notes; each begins with its location
  std::size_t clusters = 0;
  std::size_t warnings = 0;
};

// Contacts no cluster and no destination.
ConfigReport CheckConfigFile(const std::string& file, const Clock& clock);

inline constexpr const char* kDefaultListenAddress = ":12379";

// The daemon's listen address and access rules.
struct DaemonSetup {
  Served served;
  Access access;
  Result<DaemonReport> report = Status(Code::kNotFound, "it has not been started yet");
  bool should_run = false;  // false right after `init`
};

// Derives the setup from the values of the daemon's flags. Either may be empty.
Result<DaemonSetup> LoadDaemonSetup(const std::string& listen_address,
                                    const std::string& web_config_file);

// The same, but fills in empty values from the report or, without one, from the service's flags.
Result<DaemonSetup> FindDaemonSetup(Files& files, const Files::Path& config_file,
                                    Result<DaemonReport> report, std::string listen_address,
                                    std::string web_config_file);

}  // namespace warden::doctor
