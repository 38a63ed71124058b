// What a cluster's backups are told to do: when they are taken, how long they stay, where they are
// copied to. docs/reference/configuration.md describes every key for operators.
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/variables.h"
#include "exporter/config/attest_policy.h"
#include "exporter/config/disk_config.h"
#include "exporter/config/retention_config.h"
#include "exporter/config/schedule_config.h"
#include "exporter/config/storage.h"

namespace warden::config {

// How a copy is proven once it is there.
enum class CopyProof {
  kHash,  // by its size and the destination's own hash, by reading it back where there is none
  kFull,  // by reading the whole file back
};

struct DestinationConfig {
  std::string name;                     // unique in its cluster; label `destination`
  std::string remote;                   // rclone's "remote:path", or an absolute path
  std::filesystem::path rclone_config;  // empty: rclone's own default
  std::uint64_t bandwidth_limit = 0;    // bytes a second; 0: none
  bool compress = false;                // zstd
  int compression_level = 3;
  std::vector<std::string> age_recipients;
  std::filesystem::path age_recipients_file;
  CopyProof proof = CopyProof::kHash;
  bool put_only = false;  // nothing is deleted there, nor listed
  std::optional<RetentionConfig> retention;
  Seconds verify_interval{28L * 24 * 3600};  // each retained copy is downloaded once per interval
  StorageSettings storage = {};
  // Not a configuration key. `doctor` sets it to run rclone with the service's environment.
  std::optional<Variables> environment = {};

  bool encrypts() const { return !age_recipients.empty() || !age_recipients_file.empty(); }
  friend bool operator==(const DestinationConfig&, const DestinationConfig&) = default;
};

// The lock in etcd by which the wardens of one cluster share the work.
struct LockConfig {
  std::string prefix = "/etcd-warden";  // of the keys
  Seconds ttl{60};                      // of a claim whose warden has died

  friend bool operator==(const LockConfig&, const LockConfig&) = default;
};

// The name of a drill's schedule, which is also what its jitter depends on.
inline constexpr std::string_view kDrillScheduleName = "drill";

// How restores are rehearsed.
struct DrillConfig {
  // Name kDrillScheduleName; class and skip_if_unchanged have no meaning. nullopt: drills are made
  // by hand only.
  std::optional<ScheduleConfig> schedule;
  // Programs, each with a path; empty: `etcd` on PATH.
  std::vector<std::filesystem::path> etcd;
  // Where the data directories of drills are made; empty: `scratch` in the backup directory.
  std::filesystem::path scratch;
  Seconds timeout{1800};             // of one whole drill
  std::optional<Seconds> objective;  // the time that a restore may take
  // A program and its arguments, run against the restored etcd; empty: none.
  std::vector<std::string> probe;
  bool copies = true;  // some of the scheduled drills begin with a copy from a destination
  // The age private key that opens encrypted copies; without it their destinations are passed over.
  std::filesystem::path age_identity_file;

  friend bool operator==(const DrillConfig&, const DrillConfig&) = default;
};

// The continuous archive.
struct ArchiveConfig {
  Seconds keep_within{24L * 3600};    // every moment of this time can be restored
  Seconds merge_after{300};           // the shortest span whose segments are merged
  std::uint64_t mass_deletion = 100;  // so many deleted keys raise an alert; 0: none do
  Seconds upload_interval{10};        // the off-site RPO

  friend bool operator==(const ArchiveConfig&, const ArchiveConfig&) = default;
};

// Encrypted backups of the control plane's certificates, keys and manifests.
struct FilesConfig {
  std::vector<std::string> age_recipients = {};   // never empty in a valid configuration
  std::vector<std::filesystem::path> paths = {};  // in addition to the discovered files
  // `files seal` writes the encrypted files there, and the daemon reads them.
  std::filesystem::path sealed_directory = "/run/etcd-warden-files";

  friend bool operator==(const FilesConfig&, const FilesConfig&) = default;
};

struct BackupConfig {
  std::filesystem::path directory;
  std::filesystem::path manifest_key_file;  // base/keyed_digest.h; empty: manifests prove nothing
  AttestPolicy attest = AttestPolicy::kQuorum;
  std::optional<Seconds> objective;  // the age that the newest verified backup may reach
  std::vector<ScheduleConfig> schedules;
  std::optional<std::uint64_t> scheduled_bandwidth_limit;  // bytes a second
  std::optional<RetentionConfig> retention;                // nullopt: every backup is kept
  std::vector<DestinationConfig> destinations;
  std::optional<LockConfig> lock;    // nullopt: this warden is alone
  std::optional<DrillConfig> drill;  // how restores are rehearsed
  std::optional<ArchiveConfig> archive;
  std::vector<std::string> named_prefixes = {};  // that metrics may name
  DiskConfig disk = {};
  std::optional<FilesConfig> files = {};

  friend bool operator==(const BackupConfig&, const BackupConfig&) = default;
};

}  // namespace warden::config
