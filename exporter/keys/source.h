// Opens the snapshot for a key restore: a given recovery point, or the state before a deletion.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "exporter/history/before.h"
#include "exporter/keys/restorer.h"
#include "exporter/recovery_point/recovery_point.h"

namespace warden::keys {

struct SourceOptions {
  recovery_point::Request request;
  // If set, use the state just before the matching event instead of the request's target.
  std::optional<history::EventSearch> before = {};
};

// Owns what `source` refers to.
struct OpenedSource {
  history::StateBefore state;
  recovery_point::RecoveryPoint point;
  std::optional<RestoreSource> source = {};
};

// Also sets `options.source_arguments` and, for an incident, the selection's tenant. `env` must
// outlive the result. Returns the errors of history::FindStateBefore and recovery_point::Open.
Result<std::unique_ptr<OpenedSource>> OpenSource(const SourceOptions& wanted,
                                                 kubernetes::Selector selector,
                                                 RestoreOptions& options, const Context& context,
                                                 const Env& env);

}  // namespace warden::keys
