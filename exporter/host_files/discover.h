// Finds the files that this host's control plane needs in addition to etcd's data.
#pragma once

#include <string>
#include <vector>

#include "exporter/base/files.h"

namespace warden::host_files {

inline constexpr const char* kManifestDirectory = "/etc/kubernetes/manifests";

struct Selection {
  std::vector<Files::Path> paths = {};  // absolute; files or directories
  std::vector<std::string> problems = {};
  bool has_api_server = false;
};

Selection Discover(Files& files);

}  // namespace warden::host_files
