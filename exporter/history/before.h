// Finds the state that came before an incident, or before the last change of a key.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "exporter/history/deletions.h"

namespace warden::history {

struct EventSearch {
  std::string incident = {};  // its id; empty: the last incident or change of the selected keys
  bool is_for_change = false;
  // Set if the state will be written. An archive that ends before it can lack the last event.
  std::int64_t living_revision = 0;
};

struct StateBefore {
  recovery_point::Request request;
  std::optional<DeletedKeys> deleted = {};  // nullopt: the event is a change
};

// Teaches the selector the short names, and notes which event it has found. Waits some seconds for
// an archive that is behind. Fails as OpenChangeLog, FindIncident, ChooseIncident and
// FindLastChange, and if the log is damaged.
Result<StateBefore> FindStateBefore(const recovery_point::Request& request,
                                    const EventSearch& search, kubernetes::Selector& selector,
                                    const kubernetes::EncryptionKeys& encryption, const Env& env);

}  // namespace warden::history
