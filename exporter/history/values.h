// Shows the values of a state, and how they differ between two states. The values of Secrets are
// hidden by default.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "exporter/base/json.h"
#include "exporter/history/deletions.h"
#include "exporter/kubernetes/encryption.h"
#include "exporter/kubernetes/selector.h"
#include "exporter/mvcc/diff.h"
#include "exporter/recovery_point/recovery_point.h"

namespace warden::history {

// A snapshot opened at a revision. Open verifies its digest, and so must any other code that
// constructs one.
struct State {
  recovery_point::RecoveryPoint point;
  std::int64_t revision = 0;  // at which the snapshot is read

  // Fails as recovery_point::Open.
  static Result<State> Open(recovery_point::Request request, const Env& env);
  std::string Name() const;
};

struct Value {
  std::string bytes;
  std::int64_t mod_revision = 0;
};
using Values = std::map<std::string, Value>;

// Adds the short names of the state's CRDs to the selector.
Status DefineTypes(const State& state, const kubernetes::EncryptionKeys& encryption,
                   const std::stop_token& stop, kubernetes::Selector& selector);
// Runs the check on the state's keys. kNotFound: a name matches no key.
Status CheckNames(const State& state, kubernetes::NameCheck check, const std::stop_token& stop);

// Visits each key and value in order of modification revision, until `visit` returns false. It
// buffers no values, so the state can be larger than memory.
Status ForEachKey(const State& state, const std::function<bool(const mvcc::Record&)>& visit,
                  const std::stop_token& stop);

// kResourceExhausted: the values have more than 256 MB.
Result<Values> ReadValues(const State& state, const kubernetes::Selector& selector,
                          const std::stop_token& stop);

// Returns the last values of an incident's selected keys. `state` must be the one before the
// incident.
Result<Values> ReadDeletedValues(const State& state, const DeletedKeys& deleted,
                                 const kubernetes::Selector& selector, const std::stop_token& stop);

struct ShowOptions {
  kubernetes::EncryptionKeys encryption = {};
  bool shows_secrets = false;
  bool shows_managed_fields = false;
  bool cleans = false;
};

struct Shown {
  std::optional<ParsedJson> object = {};  // set for a Kubernetes object
  std::string bytes = {};                 // set for any other value
  std::vector<std::string> notes = {};
};
// Fails if the value cannot be decrypted or decoded, or is a hidden Secret without fields.
Result<Shown> Show(const std::string& key, const Value& value, const ShowOptions& options);

// The hunks of a unified diff. A null pointer means a missing key. Fails as Show.
Result<std::string> DiffValues(const std::string& key, const Value* before, const Value* after,
                               const ShowOptions& options);

// Visits each key that differs, with the size of the difference. Returns the errors of mvcc::Diff.
Status ForEachChange(const State& before, const State& after, const mvcc::ChangeVisitor& visit,
                     std::size_t keys_at_once, const std::stop_token& stop);

// The selected keys that differ. Fails as mvcc::Diff.
Result<std::map<std::string, mvcc::Change>> DiffStates(const State& before, const State& after,
                                                       const kubernetes::Selector& selector,
                                                       const std::stop_token& stop);

}  // namespace warden::history
