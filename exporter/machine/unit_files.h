// Finds a host's services and their files by the rules of systemd.unit(5). This also works in a
// rescue system, where no running systemd has loaded them.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "exporter/base/result.h"
#include "exporter/machine/settings_files.h"

namespace warden::machine {

// Maps each service name to its unit file and drop-ins. Includes templates such as "etcd@.service",
// and their instances that are enabled or have a drop-in. Omits aliases.
using UnitFiles = std::map<std::string, Result<std::vector<Files::Path>>>;
Result<UnitFiles> FindUnitFiles(const SettingsFiles& files);

// "etcd@.service" for "etcd@a.service" and for itself; empty for a service without a template.
std::string TemplateOf(const std::string& unit);

}  // namespace warden::machine
