// Finds the edit with which an etcd gets another --initial-cluster and --initial-cluster-state.
// Each edit is tried on a copy in memory, and the settings are read back from this copy.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "exporter/base/result.h"
#include "exporter/machine/installed.h"

namespace warden::machine {

struct JoinEdit {
  Files::Path file;
  std::string text;
};

// Returns nullopt if etcd has these values already. Fails if no edit gives exactly these values and
// leaves all other settings as they are; the message says what to set by hand. Changes nothing.
Result<std::optional<JoinEdit>> FindJoinEdit(Files& files, const InstalledEtcd& etcd,
                                             const InstalledOptions& options,
                                             const std::string& initial_cluster,
                                             std::string_view state);

// Whether a name or a URL means the same in a unit, a manifest, an environment file and a shell.
bool IsPlainText(std::string_view text);

}  // namespace warden::machine
