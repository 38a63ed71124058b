// Reads the selected files into memory.
#pragma once

#include <vector>

#include "exporter/base/file_tree.h"
#include "exporter/host_files/discover.h"
#include "exporter/offsite/file_versions.h"

namespace warden::host_files {

struct Collected {
  std::vector<TreeEntry> entries = {};  // each after its parent directory
  offsite::FileVersion version = {};    // only the fields that describe the entries
};

// A path that is unreadable or too large is listed in `version.omitted`, so that one bad path does
// not leave the keys unprotected. Earlier paths get the space first.
Collected Collect(Files& files, const Selection& selection);

}  // namespace warden::host_files
