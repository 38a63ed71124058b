// Selects the files that the static pods use.
#pragma once

#include <vector>

#include "exporter/host_files/selection.h"
#include "exporter/machine/static_pod.h"

namespace warden::host_files {

// Adds the manifests in `selection.manifest_directories`, the configuration that their containers
// mount, and the files in their flags and variables. Returns those containers.
std::vector<machine::StaticPod> AddStaticPods(Files& files, Selection& selection);

}  // namespace warden::host_files
