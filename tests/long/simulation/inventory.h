// The backups of a host as its files show them. It restores them as an operator without
// etcd-warden would: from the .db file, with zstd, or from the bucket.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "exporter/backup/manifest.h"
#include "tests/long/simulation/bucket.h"
#include "tests/long/simulation/cluster.h"
#include "tests/long/simulation/disk.h"

namespace warden::simulation {

struct StoredBackup {
  backup::Manifest manifest;
  Bytes local_bytes = 0;  // of its snapshot files
  bool is_plain = false;
  bool restores = false;  // to the keys that the cluster had at the manifest's revision
  StateNumber state = 0;
  std::size_t keys = 0;
  std::uint64_t manifest_version = 0;
  std::pair<bool, std::uint64_t> snapshot_version;  // whether it is local, and its version there

  bool is_quarantined() const { return !manifest.quarantined.empty(); }
  bool is_good() const { return restores && !is_quarantined(); }
  // Whether it has an active pin whose owner starts with `by`.
  bool IsPinnedBy(std::string_view by, WallTime now) const;
};
using StoredBackups = std::map<std::string, StoredBackup>;  // by ID, so the oldest date is first

Bytes MeasureCompressed(const Disk::File& file);

// Returns the keys in a plain or compressed snapshot, or nullopt if it is damaged.
std::optional<Keys> ReadKeys(std::string snapshot);

class Inventory {
 public:
  Inventory(const Disk& disk, Files::Path directory, const Bucket& bucket, const Cluster& cluster)
      : disk_(disk), directory_(std::move(directory)), bucket_(bucket), cluster_(cluster) {}

  // Reads the files that have changed since the last call.
  const StoredBackups& Scan();
  std::optional<Keys> Restore(const std::string& id) const;
  // Whether the copy in the bucket has the keys that the local backup has.
  bool CopyRestores(const std::string& id) const;

 private:
  std::optional<Keys> RestoreCopy(const std::string& id) const;

  const Disk& disk_;
  const Files::Path directory_;
  const Bucket& bucket_;
  const Cluster& cluster_;
  StoredBackups backups_;
};

}  // namespace warden::simulation
