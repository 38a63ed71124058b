// Finds the state that came before an incident, or before the last change of a key.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "exporter/history/deletions.h"

namespace warden::history {

struct EventSearch {
  std::string incident = {};  // an ID; empty for the last incident or change of the selection
  bool is_for_change = false;
  // The cluster's current revision, set if the state will be written to it. An archive that ends
  // earlier may be missing the last event.
  std::int64_t live_revision = 0;
};

struct StateBefore {
  recovery_point::Request request;
  std::optional<DeletedKeys> deleted = {};  // nullopt: the event is a change
};

// Adds the CRDs' short names to the selector, and reports which event it found. Waits a few seconds
// for a lagging archive. Returns the errors of OpenChangeLog, FindIncident, ChooseIncident and
// FindLastChange, and fails if the log is damaged.
Result<StateBefore> FindStateBefore(const recovery_point::Request& request,
                                    const EventSearch& search, kubernetes::Selector& selector,
                                    const kubernetes::EncryptionKeys& encryption, const Env& env);

}  // namespace warden::history
