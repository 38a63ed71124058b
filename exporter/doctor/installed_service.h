// Reads the unit files of etcd-warden.service: what it runs, and which files systemd copies for it.
#pragma once

#include <vector>

#include "exporter/base/files.h"
#include "exporter/base/result.h"
#include "exporter/config/config.h"
#include "exporter/machine/service_unit.h"

namespace warden::doctor {

inline constexpr const char* kServiceName = "etcd-warden.service";
// The unit that restarts the service after a certificate renewal, and the command that it runs.
inline constexpr const char* kWatcherName = "etcd-warden-credentials.service";
inline constexpr const char* kWatcherCommand = "watch-credentials";
inline constexpr std::size_t kCredentialBytesMax = 1 << 20;  // systemd's own limit

// A file that systemd copies when the service starts. The copy exists only while the service runs.
struct Credential {
  Files::Path source;
  Files::Path copy;
  friend bool operator==(const Credential&, const Credential&) = default;
};

struct InstalledService {
  Files::Path binary = {};
  Files::Path config_file = {};  // empty: ExecStart= does not specify it
  std::vector<Credential> credentials = {};
  bool starts_watcher = false;
  // Earlier units fail unlisted system calls with EPERM. If systemd's list lacks clone3, as on
  // RHEL 8, no thread can start.
  bool has_outdated_filter = false;
  bool sets_oom_score = false;
};

// Returns kNotFound if the service is not installed.
Result<InstalledService> ReadInstalledService(Files& files);

// Returns the command line and user that the service gets at its next start, with $ARGS expanded.
Result<machine::ServiceUnit> ReadInstalledUnit(Files& files);

// Returns the first value of `--flag VALUE` or `--flag=VALUE`, or an empty string.
std::string FindFlagValue(const std::vector<std::string>& command, const std::string& flag);

// Returns the environment that the service gets at its next start, except for HOME. Returns
// kNotFound if the service is not installed, or systemd is not running.
Result<Variables> ReadServiceEnvironment(Files& files);

// Checks that the service could use these TLS settings with fresh copies. This fails in the middle
// of a renewal, when the certificate and the key do not match.
Status CheckTlsSources(config::TlsConfig tls, const std::vector<Credential>& credentials);

}  // namespace warden::doctor
