// Reads the manifests of many copies at a destination with few calls.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "exporter/base/progress.h"
#include "exporter/base/temporary_directory.h"
#include "exporter/offsite/rclone.h"

namespace warden::offsite {

// The recovery target. If neither field is set, it is the newest state.
struct CopySearch {
  std::optional<std::int64_t> revision = {};
  std::optional<WallTime> time = {};
};

// Not thread-safe. All references must outlive the object.
class RemoteManifests {
 public:
  // Downloads into a new directory in `scratch`.
  RemoteManifests(const Rclone& rclone, Files& files, Files::Path scratch, Deadline deadline)
      : rclone_(rclone),
        files_(files),
        scratch_(std::move(scratch)),
        deadline_(std::move(deadline)) {}

  // If the batch fails, Read downloads each manifest separately and reports the error.
  void Prefetch(const std::vector<std::string>& ids, const ByteProgress& progress = {});
  // Returns the same errors as Rclone::Read.
  Result<std::string> Read(const std::string& id) const;
  // Chooses the newest copies, and those on both sides of the target. `ids` and the result are
  // newest first. The choice is a heuristic, so the caller must be able to fall back to all
  // manifests.
  std::vector<std::string> Choose(const std::vector<std::string>& ids, const CopySearch& search);

 private:
  // The index of the first id whose copy has this revision or an earlier one.
  std::size_t FindRevision(const std::vector<std::string>& ids, std::int64_t revision);
  bool IsFetched(const std::string& id) const;

  const Rclone& rclone_;
  Files& files_;
  const Files::Path scratch_;
  const Deadline deadline_;
  std::unique_ptr<TemporaryDirectory> directory_;
};

}  // namespace warden::offsite
