// Remembers which keys the operator's recovery key was last known to match, in
// drills/recovery-key.json. The daemon has no private key, so it can only notice that the keys in
// use have changed since then. The record holds no secret.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/files.h"
#include "exporter/base/record.h"
#include "exporter/config/backup_config.h"

namespace warden::health {

// What a recovery key must match to restore the copies that are uploaded from now on.
struct KeysInUse {
  struct Destination {
    std::string name;
    std::string location;
    bool is_encrypted = false;
    std::vector<std::string> recipients = {};
  };
  std::string signing_key = {};  // a fingerprint; empty: backups are not signed
  std::vector<Destination> destinations = {};
  std::vector<std::string> files_recipients = {};  // of the control plane's files

  static Result<KeysInUse> Read(const config::BackupConfig& backup);
  bool needs_key() const;
};

inline constexpr const char* kKeyTestFailed = "the recovery key failed its test: ";

struct KeyRecord {
  std::string signing_key = {};
  std::vector<std::string> recipients = {};
  std::vector<std::string> locations = {};
  // nullopt: no key file was tested, and the fields above are what the daemon first saw in use.
  std::optional<WallTime> tested = {};
  // The last test that passed with a file other than the one that `init` left on this host.
  std::optional<WallTime> saved_copy_tested = {};
  std::string error = {};            // why the last test failed
  std::string drill_key_error = {};  // why the daemon's own key cannot decrypt the copies

  // Assumes a key that matches everything in use.
  static KeyRecord Of(const KeysInUse& keys);
  // Describes what has changed since the record was made; empty if the same key still works. One
  // destination is enough, because a recovery key refers to only one.
  std::string FindChange(const KeysInUse& keys) const;
  void ListFields(RecordFields& fields);
  friend bool operator==(const KeyRecord&, const KeyRecord&) = default;
};

// The recovery key files that are still where `init` writes them, which is next to the signing key.
Result<std::vector<Files::Path>> ListKeyFilesOnHost(Files& files,
                                                    const config::BackupConfig& backup);

// nullopt if there is no record. A damaged one counts as absent, so that it is written again.
Result<std::optional<KeyRecord>> LoadKeyRecord(Files& files, const config::BackupConfig& backup);
Status SaveKeyRecord(Files& files, const config::BackupConfig& backup, const KeyRecord& record);

// Tests the daemon's key for drills, if it has one, and starts a record if there is none. Never
// accepts changed keys: only a test of the recovery key does that.
Status RefreshKeyRecord(Files& files, const config::BackupConfig& backup, const Deadline& deadline);

}  // namespace warden::health
