// Reads every byte of backups and snapshot files, to tell whether they can be restored.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "exporter/backup/manifest.h"
#include "exporter/base/env.h"
#include "exporter/base/result.h"
#include "exporter/mvcc/inspect.h"
#include "exporter/recovery_point/recovery_point.h"
#include "exporter/recovery_point/snapshot_directory.h"
#include "exporter/recovery_point/target.h"
#include "exporter/snapshot/verify.h"

namespace warden::recovery_point {

struct VerifiedBackup {
  backup::Manifest manifest;
  std::string finding;  // empty: the backup is good
};

struct BackupVerifyReport {
  std::vector<VerifiedBackup> backups;
  bool ok = true;
};

// Verifies the named backups (ids or "latest"), or all backups if `names` is empty. A backup in
// quarantine makes the report fail only if it is named. Backups that are too damaged to be listed
// are noted, and make the report fail if they are newer than "latest" or no backup is named.
// An offloaded backup is read at its destination.
Result<BackupVerifyReport> VerifyBackups(const config::ClusterConfig& cluster,
                                         const std::vector<std::string>& names, const Env& env);

struct VerifyOptions {
  Files::Path path;  // a file or a directory
  Files::Path identity_file = {};
  bool with_digests = true;
};

struct VerifiedFile {
  Files::Path path;
  std::vector<std::string> layers = {};                     // as UnpackedFile::layers
  std::optional<snapshot::Verification> verification = {};  // nullopt: the file cannot be read
  // The file or its manifest cannot be read, or the backup is in quarantine.
  Status failure = {};

  bool ok() const {
    return failure.ok() && verification && verification->ok() && !verification->is_partial();
  }
};

// Verifies a file, or the snapshots of a directory, and compares each with its manifest if it has
// one. Calls `on_file` after each file. Returns the files that are not snapshots.
Result<LeftOut> VerifyFiles(const VerifyOptions& options, const Env& env,
                            const std::function<void(const VerifiedFile&)>& on_file);

// The values that `snapshot status` prints in the etcdctl or etcdutl of the snapshot's version.
struct StockStatus {
  std::uint32_t hash = 0;
  std::int64_t revision = 0;     // of the last record
  std::uint64_t total_keys = 0;  // entries of all buckets; since 3.6 the live keys
  std::uint64_t total_bytes = 0;
  std::string version;  // since 3.6
  bool is_since_3_6 = false;
};

struct SnapshotStatus {
  StockStatus stock;
  mvcc::Inspection inspection;  // with the most reliable member list available
  std::string members_doubt;    // why that list may be wrong; may be empty
  RecoveryWindow window;
};

// Verifies a file and describes it. kDataLoss: the file is damaged.
Result<SnapshotStatus> ReadStatus(const RecoveryPoint& point, const Env& env);

}  // namespace warden::recovery_point
