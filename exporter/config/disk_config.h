// clusters[].backup.disk: how the backups share their file system. The defaults delete and rename
// nothing, so that an upgrade leaves existing backups alone. `init` writes other values.
#pragma once

#include <cstdint>
#include <optional>

namespace warden::config {

// The free space that unattended work must leave. The largest of the three applies.
struct MinFree {
  bool etcd_reserve = false;
  int percent = 0;  // of the file system
  std::uint64_t bytes = 0;

  friend bool operator==(const MinFree&, const MinFree&) = default;
};

// How far etcd-warden may go to make room for a backup. Each value includes the previous one.
enum class WhenFull {
  kRefuse,   // remove only scratch files and expired backups
  kOffload,  // remove local snapshot files that a destination holds
  kThin,     // shorten the archive window, and delete the oldest backups
};

struct DiskConfig {
  std::optional<MinFree> min_free = {};  // nullopt: etcd's reserve, up to 10% of the file system
  bool compress = false;                 // every backup except the newest
  WhenFull when_full = WhenFull::kRefuse;

  friend bool operator==(const DiskConfig&, const DiskConfig&) = default;
};

}  // namespace warden::config
