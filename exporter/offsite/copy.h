// One backup to one destination: packed, uploaded, proven to be there, and written down.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "exporter/backup/manifest.h"
#include "exporter/base/env.h"
#include "exporter/base/result.h"
#include "exporter/config/config.h"
#include "exporter/metrics/instruments.h"
#include "exporter/offsite/description.h"
#include "exporter/offsite/pack.h"
#include "exporter/offsite/rclone.h"
#include "exporter/offsite/store.h"

namespace warden::offsite {

// Whose backups are copied.
struct CopySource {
  std::string cluster;    // the configured name
  Files::Path directory;  // of the catalogue
  // File with the keys that prove manifests (backup/manifest_proof.h); empty: no proof.
  Files::Path manifest_key_file = {};
  Seconds archive_keep_within{};  // of the continuous archive; 0: there is none
  std::vector<config::Endpoint> endpoints = {};
  config::TlsConfig tls = {};
  std::optional<config::MinFree> min_free = {};
  bool has_lock = false;     // other hosts may take the scheduled backups
  bool may_offload = false;  // a copy may become the only one

  SavedSettings SettingsFor(const config::DestinationConfig& destination) const;
};

// The cluster must have a section `backup`.
CopySource CopySourceOf(const config::ClusterConfig& cluster);

// What copies need; all outlive them.
struct CopyContext {
  Env env;
  metrics::Instruments& instruments;
  Milliseconds poll{60'000};  // between two looks for something to do
};

// Whether the credentials do not allow the call.
bool IsRefused(const Status& status);
// Whether the error is about the whole destination. Other errors are about one copy: an object
// store may have archived its manifest, or forbid reading it.
bool IsAboutDestination(Code code);

// "1 copy", "2 copies".
std::string CountCopies(std::size_t count);

// Reads the snapshot of a backup in the catalogue, and returns whether it is what its manifest
// says.
bool IsIntact(const CopySource& source, const backup::Manifest& backup, Files& files,
              const Deadline& deadline);

// The destination's place for what is in the making, empty: whoever holds the store's lock clears
// it of what a crash left.
Result<Files::Path> ClearSpool(const CopySource& source,
                               const config::DestinationConfig& destination, Files& files);

// The public keys for which copies are encrypted today, in order.
std::vector<std::string> ListRecipients(const config::DestinationConfig& destination);

// What a destination wants of a packed file.
PackOptions PackOptionsOf(const config::DestinationConfig& destination);

// The copy's file first, its manifest last: a copy exists if and only if its manifest does. A file
// that is there already is replaced. Returns the manifest that was recorded. The stages are timed
// under the cluster's name.
Result<backup::Manifest> CopyBackup(const CopySource& source, const backup::Manifest& backup,
                                    const config::DestinationConfig& destination,
                                    DestinationStore& store, const CopyContext& context,
                                    const Deadline& deadline);

}  // namespace warden::offsite
