// Runs an etcd binary with a member's real settings, in a way that cannot affect the member.
//
// The process has no IP sockets, runs as `nobody` if we are root, and gets scratch paths for its
// data and logs. It is made to fail at a known step of its startup. If it gets that far, it has
// accepted the settings, so the result does not depend on what a future version logs on success.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/machine/installed.h"

namespace warden::machine {

struct TrialSetting {
  enum class Origin : std::uint8_t { kFlag, kVariable, kFile };

  Origin origin = Origin::kFlag;
  std::string name;   // as a flag, without dashes
  std::string value;  // in a file: as YAML

  std::string Spelling() const;  // "--data-dir", "ETCD_DATA_DIR" or "data-dir"
  friend bool operator==(const TrialSetting&, const TrialSetting&) = default;
};
using TrialSettings = std::vector<TrialSetting>;

// Every flag, ETCD_ variable and top-level key of the configuration file.
Result<TrialSettings> ListTrialSettings(Files& files, const InstalledEtcd& etcd);

enum class TrialDepth : std::uint8_t {
  // Up to the first socket, with the real URLs. This takes milliseconds, and writes nothing.
  kSettings,
  // Up to a running server with an empty database, on Unix sockets. This needs 128 MB for a WAL.
  kServer,
};

// Returns etcd's error, or an empty string if it accepts the settings.
Result<std::string> LaunchTrial(const Files::Path& binary, TrialSettings settings, TrialDepth depth,
                                const Env& env);

// Whether the binary has this flag.
Result<bool> HasFlag(const Files::Path& binary, const std::string& flag, const Env& env);

}  // namespace warden::machine
