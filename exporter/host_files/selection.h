// The paths to save. All are absolute, and can be files or directories.
#pragma once

#include <string>
#include <vector>

#include "exporter/base/files.h"

namespace warden::host_files {

inline constexpr const char* kKubernetesDirectory = "/etc/kubernetes";
inline constexpr const char* kManifestDirectory = "/etc/kubernetes/manifests";
inline constexpr const char* kUnitDirectory = "/etc/systemd/system";

// A file that a pod cannot see, but whose content follows from a file in the same directory.
struct DerivedFile {
  Files::Path source;  // it also provides the mode, the owner and the time
  std::string name;
  std::string content;
};

struct Selection {
  // A version that lacks any part of these is incomplete.
  std::vector<Files::Path> paths = {};
  // The same, except for logs, large executables and excluded paths.
  std::vector<Files::Path> mounted = {};
  // Useful, but not known to be needed. Large files are skipped too, and a failure is only noted.
  std::vector<Files::Path> extras = {};
  std::vector<DerivedFile> derived = {};
  std::vector<std::string> excluded = {};  // path prefixes; a final slash matches a whole name

  std::vector<std::string> problems = {};  // why needed files could not be found
  std::vector<std::string> skipped = {};   // paths that are left out on purpose, with the reason

  std::vector<Files::Path> manifest_directories = {};
  std::vector<Files::Path> manifests = {};
  std::vector<std::string> missing_manifests = {};
  bool has_api_server = false;

  // In a pod, the node's paths that are mounted. Empty on a host, where everything is visible.
  std::vector<Files::Path> visible = {};

  bool CanSee(const Files::Path& path) const;
  // False only if the path is known to be absent from the node.
  bool MayExist(Files& files, const Files::Path& path) const;
  void Skip(const Files::Path& path, const std::string& reason);
};

}  // namespace warden::host_files
