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

// The state that a restore wants; with neither field, the newest state.
struct CopySearch {
  std::optional<std::int64_t> revision = {};
  std::optional<WallTime> time = {};
};

// For one thread. All references outlive it.
class RemoteManifests {
 public:
  // Downloads into a new directory in `scratch`.
  RemoteManifests(const Rclone& rclone, Files& files, Files::Path scratch, Deadline deadline)
      : rclone_(rclone),
        files_(files),
        scratch_(std::move(scratch)),
        deadline_(std::move(deadline)) {}

  // After a failure, Read asks for each manifest by itself, and finds the cause.
  void Prefetch(const std::vector<std::string>& ids, const ByteProgress& progress = {});
  // Fails as Rclone::Read.
  Result<std::string> Read(const std::string& id) const;
  // Chooses the newest copies, and the copies on both sides of the state. `ids` and the result
  // begin with the newest. The choice is a guess, so the caller must be able to read all manifests.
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
