// Writes decrypted files below a directory.
#pragma once

#include <string>
#include <vector>

#include "exporter/base/file_tree.h"

namespace warden::host_files {

struct ExtractOptions {
  bool is_preview = false;
  bool replaces = false;                // otherwise nothing is written if any file differs
  WallTime now = {};                    // for the names of the replaced files
  bool allows_running_kubelet = false;  // the caller restarts it, and the control plane
};

struct Extracted {
  std::vector<TreeEntry> written = {};
  std::vector<std::string> kept = {};   // the new paths of the replaced files
  std::vector<Remedy> next_steps = {};  // only if `root` is this host's root directory
};

// The hidden name under which Extract keeps the old file at `path`.
Files::Path KeptPathOf(const Files::Path& path, WallTime now);

bool IsKubeletActive();

// The paths that the static pods among the entries wait for, but that neither exist on this host
// nor are among the entries. Directories end with a slash.
std::vector<std::string> ListAbsentMounts(Files& files, const std::vector<TreeEntry>& entries);

// Identical files are left alone, so it can be repeated.
Result<Extracted> Extract(const std::vector<TreeEntry>& entries, const Files::Path& root,
                          const ExtractOptions& options);

}  // namespace warden::host_files
