// Lists when keys were created, changed and deleted, and which fields changed. Never returns
// values.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "exporter/history/change_log.h"
#include "exporter/kubernetes/encryption.h"
#include "exporter/kubernetes/selector.h"

namespace warden::history {

// The time to print for a change. The archive has microseconds, and times are printed with
// milliseconds, so a truncated time would select the state before the change in --at-time.
inline WallTime RoundUpChangeTime(WallTime time) {
  return std::chrono::ceil<Milliseconds>(time);
}

struct Event {
  enum class Kind { kCreated, kChanged, kDeletionBegan, kDeleted };

  std::string key;
  Kind kind = Kind::kCreated;
  std::int64_t revision = 0;
  std::optional<WallTime> time = {};
  bool is_late = false;  // see Change
  std::uint64_t value_bytes = 0;
  // nullopt: the values are not objects, cannot be decrypted, or the earlier value is unknown.
  std::optional<std::vector<std::string>> fields = {};
  std::string manager = {};  // the field manager; empty if unknown
  bool is_encrypted = false;
  bool is_object = false;     // the value is a Kubernetes object
  bool is_unchanged = false;  // the write stored the same value again
  std::uint64_t hash = 0;     // of the value
  std::optional<std::uint64_t> earlier_hash = {};
  bool is_reversal = false;  // set by FindLastChange: the change has undone the change before it
};
std::string_view EventName(Event::Kind kind);  // "created", "changed", "deleting", "deleted"

struct Events {
  std::vector<Event> events;  // the oldest first
  bool may_have_more = false;
};

// Returns the newest `limit` events of the wanted period. It reads the log backwards, and so only
// as far as necessary.
Result<Events> ListEvents(ChangeLog& log, const kubernetes::Selector& selector,
                          const kubernetes::EncryptionKeys& encryption, std::size_t limit);

// Returns the last change of a single selected key. Writes of the status by a controller do not
// count. kInvalidArgument: several keys have changed. kNotFound: the key has not changed since its
// creation, or was deleted.
Result<Event> FindLastChange(ChangeLog& log, const kubernetes::Selector& selector,
                             const kubernetes::EncryptionKeys& encryption);

// Returns the pods and Jobs in `keys` that finished after this revision and before their deletion
// began.
Result<std::set<std::string>> FindFinished(ChangeLog& log, std::int64_t revision,
                                           const std::set<std::string>& keys,
                                           const kubernetes::EncryptionKeys& encryption);

// Adds the short names of the CRDs in the log and its newest base to the selector.
Status DefineTypes(ChangeLog& log, const kubernetes::EncryptionKeys& encryption,
                   kubernetes::Selector& selector);

// Runs the check on all keys of the log and its newest base, including those outside the wanted
// period. kNotFound: a name matches no key.
Status CheckNames(ChangeLog& log, kubernetes::NameCheck check);

}  // namespace warden::history
