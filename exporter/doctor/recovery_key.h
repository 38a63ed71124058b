// Tests the operator's saved recovery key, and records the result for the recovery checks.
#pragma once

#include <string>

#include "exporter/base/env.h"
#include "exporter/base/finding.h"
#include "exporter/doctor/destinations.h"
#include "exporter/offsite/round_trip.h"

namespace warden::doctor {

// Only a copy from outside this host shows that the key would survive the host's loss.
enum class KeyOrigin {
  kSavedCopy,
  kWrittenByInit,  // it counts once it has been moved away
  kDaemonsOwn,     // the file in `manifest_key_file`
};

struct SavedKey {
  offsite::RecoveryKit kit;
  std::string destination = {};  // the configured destination that the key file refers to
  Status location = {};          // an error if it refers to none of them
  Files::Path file = {};
  KeyOrigin origin = KeyOrigin::kSavedCopy;
};

struct KeyTest {
  Findings key = {};
  Findings damage = {};        // of the latest copies, which leaves the key untested
  Findings older_copies = {};  // that need a key which the file lacks
};

// Compares the key with the keys in use, and decrypts the latest backup and archive segment at its
// destination. The caller must act as the owner of the backup directory. A test that cannot be
// completed fails, but leaves the record unchanged.
KeyTest TestSavedKey(const config::BackupConfig& backup, const SavedKey& key,
                     const DestinationCheckOptions& options, const Env& env);

// Records the key if it matches the keys in use. It does not read the destination, because its
// caller, `init`, has just tested that.
Status RecordNewKey(const config::BackupConfig& backup, const SavedKey& key, const Env& env);

}  // namespace warden::doctor
