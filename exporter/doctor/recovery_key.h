// Tests the operator's saved recovery key, and records the result for the recovery checks.
#pragma once

#include <string>

#include "exporter/base/env.h"
#include "exporter/base/finding.h"
#include "exporter/doctor/destinations.h"
#include "exporter/offsite/round_trip.h"

namespace warden::doctor {

struct SavedKey {
  offsite::RecoveryKit kit;
  std::string destination = {};  // the configured destination that the key file refers to
  Status location = {};          // an error if it refers to none of them
};

// Compares the key with the keys in use, and with the latest copy at its destination. The caller
// must act as the owner of the backup directory. A test that cannot be completed fails, but leaves
// the record unchanged.
Finding TestSavedKey(const config::BackupConfig& backup, const SavedKey& key,
                     const DestinationCheckOptions& options, const Env& env);

// Records the key if it matches the keys in use. It does not read the destination, because its
// caller, `init`, has just tested that.
Status RecordNewKey(const config::BackupConfig& backup, const SavedKey& key, const Env& env);

}  // namespace warden::doctor
