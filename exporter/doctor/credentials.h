// Checks the daemon's copies of a cluster's TLS files. Commands usually read the originals, so a
// working connection from `doctor` says nothing about the certificate that the daemon presents.
#pragma once

#include "exporter/base/files.h"
#include "exporter/base/finding.h"
#include "exporter/config/config.h"
#include "exporter/health/checkup.h"

namespace warden::doctor {

// Where the daemon gets its TLS files.
struct CredentialUse {
  Files::Path credentials_directory = {};  // the running daemon's; empty if none or unknown
  bool has_installed_config = false;
};

// Returns the daemon query for a checkup, which also fills in `use`. Both references must outlive
// it.
health::DaemonQuery AskForReadings(const Files::Path& config_file,
                                   const config::ClusterConfig& cluster, CredentialUse& use);

// Reports copies that differ from their sources: a warning, or an error once a copy has expired.
// Returns nothing if the copies are current, or if there are none.
Findings CheckCredentialCopies(Files& files, const config::TlsConfig& tls,
                               const CredentialUse& daemon, WallTime now);

// Reports a service that would miss the next renewal.
Findings CheckCredentialWatcher(Files& files, const config::TlsConfig& tls,
                                const CredentialUse& daemon);

}  // namespace warden::doctor
