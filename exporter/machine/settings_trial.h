// Finds all settings of a member that an etcd binary rejects. The binary is the judge, so this also
// works for versions that are newer than etcd-warden.
#pragma once

#include <vector>

#include "exporter/base/record.h"
#include "exporter/machine/trial_launch.h"

namespace warden::machine {

inline constexpr ErrorReason kRejectedSetting{"rejected_setting"};

struct SettingsVerdict {
  std::vector<Status> rejected = {};  // each has the file, and the successor if one is known
  std::vector<Status> ignored = {};   // unknown variables and keys, which etcd does not reject
  Status unchecked = {};              // why the lists may be incomplete

  void ListFields(RecordFields& fields);
};

// Runs the binary once if it accepts the settings. Only kServer looks for ignored ones.
SettingsVerdict TrySettings(const InstalledEtcd& etcd, const Files::Path& binary, TrialDepth depth,
                            const Env& env);

}  // namespace warden::machine
