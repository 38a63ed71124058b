// Space that only higher modules can free. The daemon passes these to the backup engine.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <stop_token>
#include <string>
#include <vector>

#include "exporter/base/result.h"

namespace warden::backup {

// Removes local snapshot files that a destination holds. The backups stay listed.
class Offloader {
 public:
  virtual ~Offloader() = default;
  // The backups that can probably be offloaded. Does not contact a destination.
  virtual std::set<std::string> ListCandidates() const = 0;
  // Verifies the copy at a destination, makes sure that retention there keeps it, and only then
  // removes the local file. kAborted: the destination is busy with an upload, so try again later.
  virtual Status Offload(const std::string& id, const std::stop_token& stop) = 0;
};

// One way to shorten the archive window: drop everything before a base backup.
struct ArchiveCut {
  std::string base;                        // empty: drop the changes after the newest base too
  std::uint64_t bytes = 0;                 // of segments, in addition to the earlier cuts
  std::vector<std::string> released = {};  // backups that the archive then no longer pins
  bool drops_unsaved_changes = false;      // no backup has them yet
};

class ArchiveWindow {
 public:
  virtual ~ArchiveWindow() = default;
  // Oldest base first.
  virtual Result<std::vector<ArchiveCut>> ListCuts() = 0;
  virtual Status CutBefore(const std::string& base) = 0;
};

// Each may be empty.
struct ReclaimSources {
  std::function<void(const std::stop_token&)> clear_scratch = {};  // what crashed work has left
  std::shared_ptr<Offloader> offloader = {};
  std::weak_ptr<ArchiveWindow> archive = {};  // weak, because the archive refers to the worker
};

}  // namespace warden::backup
