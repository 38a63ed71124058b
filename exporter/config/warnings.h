// Warnings about a valid configuration: the settings work, and expose something.
#pragma once

#include "exporter/base/finding.h"
#include "exporter/config/config.h"

namespace warden::config {

// In the order of the configuration. The subject is a module of `probe`, or empty. `found` has the
// setting, its effect and the remedy. Reads each manifest_key_file.
Findings FindWarnings(const Config& config);

}  // namespace warden::config
