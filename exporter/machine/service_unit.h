// Reads a systemd service: its program with the arguments, its environment and its user, by the
// rules of systemd.exec(5) and systemd.service(5).
#pragma once

#include <string>
#include <vector>

#include "exporter/base/result.h"
#include "exporter/machine/launch.h"
#include "exporter/machine/settings_files.h"
#include "exporter/machine/systemd.h"
#include "exporter/machine/unit_syntax.h"

namespace warden::machine {

struct ServiceUnit {
  std::string user;   // empty: root
  std::string group;  // empty: the primary group of the user
  Launch launch;
  std::vector<Files::Path> files;  // the unit, its drop-ins and its environment files
  bool is_job = false;             // the service does some work and ends, as for a timer
  // Fails if something was not understood. The other fields then have only the remaining parts.
  Status understood;
};

// `paths` are the unit's file and its drop-ins. `loaded` is what systemd says about the unit, and
// counts more than the files; nullptr: systemd was not asked.
ServiceUnit ReadServiceUnit(const SettingsFiles& files, const std::vector<Files::Path>& paths,
                            const Specifiers& specifiers, const LoadedUnit* loaded);

}  // namespace warden::machine
