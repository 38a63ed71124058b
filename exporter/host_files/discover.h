// Finds the files that this host's control plane needs in addition to etcd's data.
#pragma once

#include <vector>

#include "exporter/host_files/selection.h"

namespace warden::host_files {

// `configured` are the user's own paths. For `visible`, see Selection.
Selection Discover(Files& files, const std::vector<Files::Path>& configured,
                   const std::vector<Files::Path>& visible);

}  // namespace warden::host_files
