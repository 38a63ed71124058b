// Interfaces to the space that only higher modules can free. The daemon passes implementations to
// the backup engine.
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

struct OffloadCandidates {
  std::set<std::string> ids = {};  // a destination that takes offloads has their copies
  // These two cover every destination, also those that take no offloads.
  std::set<std::string> copied = {};
  std::set<std::string> pending = {};  // they await their upload
  // Copies have vanished or were damaged, for example by a lifecycle rule.
  bool has_lost_copies = false;
};

// Removes local snapshot files that a destination holds. The backups stay listed.
class Offloader {
 public:
  virtual ~Offloader() = default;
  // Does not contact a destination.
  virtual Result<OffloadCandidates> ListCandidates() const = 0;
  // Verifies the copy at a destination, makes sure that retention there keeps it and that the
  // current key opens it, and only then removes the local file. kAborted: the destination is busy
  // with an upload, so try again later.
  virtual Status Offload(const std::string& id, const std::stop_token& stop) = 0;
};

// One way to shorten the archive window: drop everything before a base backup.
struct ArchiveCut {
  std::string base;         // empty for the last cut, which unpins every base that it may
  std::uint64_t bytes = 0;  // of segments, in addition to the earlier cuts
  std::vector<std::string> released = {};  // backups that the archive then no longer pins
  bool pins_offsite_bases = false;         // those get a pin for the destination's window instead
};

class ArchiveWindow {
 public:
  virtual ~ArchiveWindow() = default;
  // Whether the archive's first attempt to watch the cluster is still in progress.
  virtual bool IsStarting() const { return false; }
  // Call it before retention sees a new backup. If that backup shows a mass deletion that the
  // archive has missed, it pins the one before. It does not wait for the archive's other work.
  virtual Status NoticeUnseenDeletion() { return {}; }
  // Oldest base first. None touches the protected part of the archive.
  virtual Result<std::vector<ArchiveCut>> ListCuts() = 0;
  // Shortens only the local window. The destinations keep theirs.
  virtual Status CutBefore(const std::string& base) = 0;
  // The archive leaves room for the next snapshot, less these bytes.
  virtual void BorrowRoom(std::uint64_t /*bytes*/) {}
};

// Each may be empty.
struct ReclaimSources {
  std::function<void(const std::stop_token&)> clear_scratch = {};  // deletes leftovers of crashes
  std::shared_ptr<Offloader> offloader = {};
  std::weak_ptr<ArchiveWindow> archive = {};  // weak, because the archive refers to the worker
};

}  // namespace warden::backup
