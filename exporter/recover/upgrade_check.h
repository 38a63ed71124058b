// Finds out whether a cluster would run on another etcd binary. Changes no member.
#pragma once

#include <string>

#include "exporter/machine/settings_trial.h"
#include "exporter/recover/options.h"
#include "exporter/upkeep/look.h"

namespace warden::recover {

// What the agent finds on a member's host.
struct BinaryTrial {
  machine::SettingsVerdict settings;
  bool has_v2_keys = false;  // in the files that etcd reads when it starts
  Status v2_unchecked;

  void ListFields(RecordFields& fields);
};
// The agent's step. Makes `binary` executable.
BinaryTrial TryBinary(const machine::InstalledEtcd& etcd, const Files::Path& binary,
                      const Env& env);

// Checks the step from the members' versions to `version`, and that all can be restarted in turn.
// `is_downgrading`: a member's data shows that a downgrade is enabled. Pure.
Findings CheckUpgradePath(const upkeep::Look& state, const std::string& version,
                          bool is_downgrading);

struct UpgradeCheck {
  std::string version;  // of the binary
  // kError: the upgrade would fail. kUnknown: something that could make it fail was not checked.
  Findings findings;
};
// Fails only if the binary is unusable, or the cluster does not respond. `identity` is the version
// of etcd-warden.
Result<UpgradeCheck> CheckUpgrade(const Files::Path& binary, const Options& options,
                                  const std::string& identity, const Env& env);

}  // namespace warden::recover
