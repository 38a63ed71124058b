// Plans the systemd unit that runs `files seal` whenever the daemon runs.
#pragma once

#include <vector>

#include "exporter/setup/installation.h"

namespace warden::setup {

std::vector<NewFile> PlanFilesService(const Files::Path& binary, const Files::Path& config_file);

// The same files for an existing installation, if its configuration needs them and they are
// missing.
Result<std::vector<NewFile>> PlanFilesServiceUpdate(Files& files, const Files::Path& binary,
                                                    const Files::Path& config_file);

}  // namespace warden::setup
