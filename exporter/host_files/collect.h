// Reads the selected files into memory.
#pragma once

#include <vector>

#include "exporter/base/file_tree.h"
#include "exporter/host_files/selection.h"
#include "exporter/machine/mounts.h"
#include "exporter/offsite/file_versions.h"

namespace warden::host_files {

struct Collected {
  std::vector<TreeEntry> entries = {};  // each after its parent directory
  offsite::FileVersion version = {};    // only the fields that describe the entries
  WallTime manifests_changed = {};      // see SealReport
};

// A needed path that is unreadable or too large is listed in `version.omitted`, so that one bad
// path does not leave the keys unprotected. Earlier paths get the space first.
//
// So is a path whose bind mount, as in a container, still shows a file that the host has replaced.
// If the old file was only renamed, that shows as a difference from `initial_mounts`.
Collected Collect(Files& files, const Selection& selection,
                  const std::vector<machine::Mount>& initial_mounts = {});

}  // namespace warden::host_files
