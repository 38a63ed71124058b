// Finds the edit that changes etcd's --initial-cluster and --initial-cluster-state. Each candidate
// is applied to an in-memory copy, and verified by reading the settings back from it.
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

// Returns nullopt if etcd already has these values. Fails if no edit sets exactly these values
// without affecting other settings; the error then says what to set manually. Changes nothing.
Result<std::optional<JoinEdit>> FindJoinEdit(Files& files, const InstalledEtcd& etcd,
                                             const InstalledOptions& options,
                                             const std::string& initial_cluster,
                                             std::string_view state);

// Whether a name or URL needs no quoting in a unit, manifest, environment file or shell.
bool IsPlainText(std::string_view text);

}  // namespace warden::machine
