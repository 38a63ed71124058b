// Reads and writes recovery.key, the one file that an operator must keep safe. It has the signing
// keys, the age private key, the storage settings and the recovery command. age accepts it as an
// identity file.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/doctor/recovery_key.h"
#include "exporter/offsite/round_trip.h"

namespace warden::setup {

inline constexpr const char* kKeyFileName = "recovery.key";

struct KeyFile {
  std::vector<std::string> manifest_keys = {};
  std::string age_identity = {};  // empty: the file has no private key
  std::string cluster = {};       // the name in the comment; empty: the file has none
  std::vector<std::string> other_identities = {};
  std::string destination = {};  // empty: the file specifies none
  std::string storage = {};      // JSON; empty: the file has no storage settings
  bool is_inconsistent = false;  // the destination line and the recovery command disagree

  // Also reads a file that has only manifest keys.
  static Result<KeyFile> Read(const Files::Path& file);
  // Whether a recovery with this file reads from this remote.
  bool PointsTo(const std::string& remote) const;
  // Fails unless the remote and the endpoint, region and account match one of `destinations`.
  Status CheckLocation(const std::vector<config::DestinationConfig>& destinations) const;
  // nullopt if the file has no settings for this remote's bucket.
  Result<std::optional<offsite::PortableStorage>> StorageFor(const std::string& remote) const;
  void SetStorage(const std::string& remote, const offsite::PortableStorage& portable);
  // `command` is the recovery command, without --key-file.
  std::string Format(const std::string& name, const std::string& command,
                     const std::vector<std::string>& notes) const;
};

// Reads a key file in order to test it. `identity_file` may be empty, or the same file. Fails if
// the cluster has no destination.
Result<doctor::SavedKey> ReadSavedKey(const Files::Path& file, const Files::Path& identity_file,
                                      const config::ClusterConfig& cluster);

Result<std::string> MakeAgeIdentity();
Result<std::string> RecipientOf(const std::string& age_identity);

}  // namespace warden::setup
