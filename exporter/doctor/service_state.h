// Describes how systemd will start etcd-warden.service next time, and what its sandbox allows.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/account.h"
#include "exporter/doctor/installed_service.h"

namespace warden::doctor {

struct ServiceState {
  machine::ServiceUnit unit = {};
  std::vector<Credential> credentials = {};
  // From `systemctl show`, which leaves out the settings that an old systemd ignores.
  std::map<std::string, std::string, std::less<>> properties = {};

  std::string Property(std::string_view name) const;
  // "/proc/PID", or empty if the service is not running.
  Files::Path ProcessDirectory() const;
  // Empty if the service has no web configuration.
  Files::Path WebConfigFile() const;
  Result<Account> ResolveAccount() const;
  // Fails for units whose view of the files cannot be predicted, such as those with BindPaths=.
  Status CheckIsPredictable() const;

  // The next three methods take a path without symbolic links. Returns the setting that hides the
  // path, such as "ProtectHome", or an empty string.
  std::string FindHidingSetting(const Files::Path& path) const;
  bool AllowsWriting(const Files::Path& path) const;
  // Whether systemd creates the directory for the service, as with StateDirectory=.
  bool Manages(const Files::Path& path) const;
};

// Returns kNotFound unless systemd is running and has a service that uses this configuration.
Result<ServiceState> ReadServiceState(Files& files, const Files::Path& config_file);

// Resolves symbolic links as far as the path exists. Blocks if it is on a share that hangs.
Files::Path ResolvePath(const Files::Path& path);

}  // namespace warden::doctor
