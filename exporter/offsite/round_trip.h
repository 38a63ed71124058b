// Tests a destination by uploading and restoring a small file in the same way as a backup.
#pragma once

#include <optional>
#include <string>

#include "exporter/base/files.h"
#include "exporter/base/keyed_digest.h"
#include "exporter/config/backup_config.h"

namespace warden::offsite {

// Storage settings that work on another host: they carry the CA certificates instead of a path.
struct PortableStorage {
  config::StorageSettings settings = {};
  std::string ca_pem = {};

  // Writes the certificates into `directory`, and returns settings that refer to them.
  Result<config::StorageSettings> Materialize(Files& files, const Files::Path& directory) const;
  friend bool operator==(const PortableStorage&, const PortableStorage&) = default;
};

// The contents of recovery.key, as a recovery would use them.
struct RecoveryKit {
  DigestKeys keys = {};
  Files::Path identity_file = {};               // empty: decryption cannot be tested
  std::optional<PortableStorage> storage = {};  // nullopt: read with the configured settings
};

// How far the file got.
enum class RoundTrip {
  kUploaded,  // the destination is put_only and refuses reads
  kReadBack,  // the file is encrypted, and no private key is available
  kRestored,
};

// Removes the file afterward unless the destination is put_only. A missing directory is kNotFound
// and is not created, because that would hide an unmounted disk.
Result<RoundTrip> TestRoundTrip(const config::DestinationConfig& destination,
                                const RecoveryKit& kit, Files& files, const Deadline& deadline);

}  // namespace warden::offsite
