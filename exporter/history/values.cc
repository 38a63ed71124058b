#include "exporter/history/values.h"

#include <limits>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/base/unified_diff.h"
#include "exporter/kubernetes/decode.h"
#include "exporter/kubernetes/present.h"
#include "exporter/kubernetes/yaml.h"
#include "exporter/mvcc/visible.h"

namespace warden::history {
namespace {

constexpr std::size_t kShownBytesMax = 256'000'000;

bool IsSecret(std::string_view key, const Shown& shown) {
  const auto object = kubernetes::ParseKey(key);
  return (object && object->Is("secrets") && kubernetes::HasUsualRoot(key)) ||
         (shown.object && kubernetes::TextAt(*shown.object, "kind") == "Secret");
}

void PrepareObject(const Value& value, const ShowOptions& options, Shown& shown) {
  ParsedJson& object = *shown.object;
  if (FindField(object, "metadata") != nullptr && object["metadata"].is_object()) {
    object["metadata"].emplace("resourceVersion", std::to_string(value.mod_revision));
  }
  if (!options.shows_managed_fields) kubernetes::RemoveManagedFields(object);
  if (options.cleans) kubernetes::Clean(object);
}

// Decodes the value. The caller must still redact it if it is a Secret object.
Result<Shown> Reveal(const std::string& key, const Value& value, const ShowOptions& options) {
  WARDEN_ASSIGN_OR_RETURN(std::string bytes, options.encryption.Decrypt(key, value.bytes));
  Result<kubernetes::Decoded> decoded = kubernetes::Decode(bytes);
  if (!decoded.ok() && decoded.error().code() != Code::kInvalidArgument) {
    return decoded.error().AndRemedy("use `snapshot get` for the stored bytes");
  }
  const bool is_object = decoded.ok() && !kubernetes::TextAt(decoded->json, "apiVersion").empty() &&
                         !kubernetes::TextAt(decoded->json, "kind").empty();
  if (!is_object) {
    if (!IsSecret(key, {}) || options.shows_secrets) return Shown{.bytes = std::move(bytes)};
    return Status(Code::kFailedPrecondition, "the value of this Secret is not an object",
                  "add --show-secrets to print it");
  }
  Shown shown{.object = std::move(decoded->json)};
  PrepareObject(value, options, shown);
  if (!decoded->unknown_fields.empty()) {
    shown.notes.push_back("this version of etcd-warden does not know the fields " +
                          Join(decoded->unknown_fields, ", ") + "; they are printed as stored");
  }
  return shown;
}

std::string TextOf(const Shown& shown) {
  return shown.object ? kubernetes::FormatYaml(*shown.object) : shown.bytes;
}

Result<Values> ReadChosen(const State& state, const KeyTest& is_chosen,
                          const std::stop_token& stop) {
  Values values;
  std::size_t bytes = 0;
  const auto take = [&](const mvcc::Entry& entry) {
    const mvcc::Record& record = entry.record;
    if (record.revision.main > state.revision) return false;
    if (record.only_raises_revision() || !is_chosen(record.key)) return true;
    const std::string key(record.key);
    bytes = bytes - values[key].bytes.size() + record.value.size();
    values[key] = {std::string(record.value), record.revision.main};
    if (record.is_tombstone) values.erase(key);
    return bytes <= kShownBytesMax;
  };
  WARDEN_RETURN_IF_ERROR(state.point.snapshot->keys().ForEach(take, stop));
  if (bytes <= kShownBytesMax) return values;
  return Status(Code::kResourceExhausted,
                "the selected values exceed " + FormatBytes(kShownBytesMax), "choose fewer keys");
}

}  // namespace

Result<State> State::Open(recovery_point::Request request, const Env& env) {
  request.opens_keys = true;
  WARDEN_ASSIGN_OR_RETURN(recovery_point::RecoveryPoint point, recovery_point::Open(request, env));
  WARDEN_ASSIGN_OR_RETURN(const std::int64_t revision, point.FindRevision(env));
  WARDEN_RETURN_IF_ERROR(point.snapshot->CheckDigest());
  return State{.point = std::move(point), .revision = revision};
}

std::string State::Name() const {
  const recovery_point::Location& found = point.location;
  std::string name = (found.is_backup && !found.assembled ? "backup " : "") + found.name;
  if (revision == std::numeric_limits<std::int64_t>::max()) return name;
  return "revision " + std::to_string(revision) + " of " + name;
}

Status DefineTypes(const State& state, const kubernetes::EncryptionKeys& encryption,
                   const std::stop_token& stop, kubernetes::Selector& selector) {
  if (!selector.needs_definitions()) return {};
  const auto define = [&](const mvcc::Entry& entry) {
    selector.Define(entry.record.key, entry.record.value, encryption);
    return true;
  };
  return state.point.snapshot->keys().ForEach(define, stop);
}

Status CheckNames(const State& state, kubernetes::NameCheck check, const std::stop_token& stop) {
  const auto see = [&](const mvcc::Entry& entry) {
    if (entry.record.revision.main > state.revision) return false;
    check.See(entry.record.key);
    return !check.is_done();
  };
  WARDEN_RETURN_IF_ERROR(state.point.snapshot->keys().ForEach(see, stop));
  if (check.is_done()) return {};
  return {Code::kNotFound, state.Name() + " does not have " + check.Missing() + check.Suggestion(),
          "correct the name, or put --prefix before it to select all keys below it. For a "
          "Kubernetes object, set the namespace with -n"};
}

Status ForEachKey(const State& state, const std::function<bool(const mvcc::Record&)>& visit,
                  const std::stop_token& stop) {
  const mvcc::KeySpace& keys = state.point.snapshot->keys();
  WARDEN_ASSIGN_OR_RETURN(const mvcc::VisibleRecords visible,
                          mvcc::FindVisible(keys, state.revision, stop));
  const auto see = [&](const mvcc::Entry& entry) {
    if (entry.record.revision.main > state.revision) return false;
    return !visible.Contains(entry.number) || visit(entry.record);
  };
  return keys.ForEach(see, stop);
}

Result<Values> ReadValues(const State& state, const kubernetes::Selector& selector,
                          const std::stop_token& stop) {
  return ReadChosen(
      state, [&](std::string_view key) { return selector.Matches(key); }, stop);
}

Result<Values> ReadDeletedValues(const State& state, const DeletedKeys& deleted,
                                 const kubernetes::Selector& selector,
                                 const std::stop_token& stop) {
  const KeyTest is_chosen = [&](std::string_view key) {
    return deleted.keys.contains(key) && selector.Matches(key);
  };
  WARDEN_ASSIGN_OR_RETURN(Values values, ReadChosen(state, is_chosen, stop));
  for (const auto& [key, later] : deleted.later_values) {
    const mvcc::Record record = later.View();
    if (is_chosen(key)) values[key] = {std::string(record.value), record.revision.main};
  }
  return values;
}

Result<Shown> Show(const std::string& key, const Value& value, const ShowOptions& options) {
  WARDEN_ASSIGN_OR_RETURN(Shown shown, Reveal(key, value, options));
  if (options.shows_secrets || !IsSecret(key, shown)) return shown;
  kubernetes::HideSecret(*shown.object);
  shown.notes.emplace_back("Secret values are hidden; --show-secrets prints them");
  return shown;
}

Result<std::string> DiffValues(const std::string& key, const Value* before, const Value* after,
                               const ShowOptions& options) {
  Shown old;
  Shown now;
  if (before != nullptr) {
    WARDEN_ASSIGN_OR_RETURN(old, Reveal(key, *before, options));
  }
  if (after != nullptr) {
    WARDEN_ASSIGN_OR_RETURN(now, Reveal(key, *after, options));
  }
  if (!options.shows_secrets && (IsSecret(key, old) || IsSecret(key, now))) {
    if (now.object) kubernetes::HideSecret(*now.object, old.object ? &*old.object : nullptr);
    if (old.object) kubernetes::HideSecret(*old.object);
  }
  const std::string old_text = TextOf(old);
  const std::string new_text = TextOf(now);
  const auto is_text = [](const std::string& text) {
    return text.find('\0') == std::string::npos && ToValidUtf8(text) == text;
  };
  if (is_text(old_text) && is_text(new_text)) {
    std::string hunks = UnifiedDiff(old_text, new_text);
    if (!hunks.empty() || old_text == new_text) return hunks;
  }
  return "The bytes differ: " + FormatBytes(old_text.size()) + " before, " +
         FormatBytes(new_text.size()) + " after.\n";
}

Status ForEachChange(const State& before, const State& after, const mvcc::ChangeVisitor& visit,
                     std::size_t keys_at_once, const std::stop_token& stop) {
  return mvcc::Diff(before.point.snapshot->keys(), after.point.snapshot->keys(), visit, stop,
                    keys_at_once, before.revision, after.revision);
}

Result<std::map<std::string, mvcc::Change>> DiffStates(const State& before, const State& after,
                                                       const kubernetes::Selector& selector,
                                                       const std::stop_token& stop) {
  std::map<std::string, mvcc::Change> changes;
  const auto add = [&](mvcc::Change change, std::string_view key, std::uint64_t /*bytes*/) {
    if (selector.Matches(key)) changes.emplace(key, change);
  };
  WARDEN_RETURN_IF_ERROR(ForEachChange(before, after, add, mvcc::kKeysAtOnce, stop));
  return changes;
}

}  // namespace warden::history
