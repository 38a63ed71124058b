// Checks the daemon's copies of a cluster's TLS files. Commands usually read the originals, so a
// working connection from `doctor` says nothing about the certificate that the daemon presents.
#pragma once

#include "exporter/base/files.h"
#include "exporter/base/finding.h"
#include "exporter/config/config.h"
#include "exporter/doctor/running_daemon.h"

namespace warden::doctor {

// Reports copies that differ from their sources: a warning, or an error once a copy has expired.
// Returns nothing if the copies are current, or if there are none.
Findings CheckCredentialCopies(Files& files, const config::TlsConfig& tls,
                               const DaemonFlags& daemon, WallTime now);

// Reports a service that would miss the next renewal.
Findings CheckCredentialWatcher(Files& files, const config::TlsConfig& tls,
                                const DaemonFlags& daemon);

}  // namespace warden::doctor
