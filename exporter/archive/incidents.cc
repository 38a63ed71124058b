#include "exporter/archive/incidents.h"

#include <algorithm>

#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/kubernetes/object.h"
#include "exporter/kubernetes/resource.h"
#include "exporter/mvcc/census.h"
#include "exporter/mvcc/key_table.h"

namespace warden::archive {
namespace {

constexpr Seconds kSimultaneous{2};
// One command, such as `kubectl delete -f`, has no longer pause between two deletions.
constexpr Seconds kCommandPause{5};
constexpr Seconds kPodsEnd{600};
constexpr std::size_t kExamplesMax = 20;
constexpr std::size_t kNamesMax = 200;
constexpr std::size_t kScopesMax = 2'000;
constexpr std::size_t kRememberedKeysMax = 50'000;
constexpr std::size_t kFlagsMax = 50;

std::string ListFirst(const std::vector<std::string>& names) {
  if (names.size() <= 2) return Join(names, " and ");
  return names[0] + ", " + names[1] + " and " + std::to_string(names.size() - 2) + " more";
}

std::vector<std::string> PrintableNames(const std::set<std::string>& names) {
  std::vector<std::string> printable;
  std::ranges::transform(names, std::back_inserter(printable), mvcc::PrintableKey);
  return printable;
}

void AddSomeNames(const std::set<std::string>& names, std::set<std::string>& all) {
  if (all.size() < kNamesMax) all.insert(names.begin(), names.end());
}

}  // namespace

std::string Incident::Describe() const {
  const bool are_objects = std::ranges::all_of(
      prefixes, [](const auto& each) { return each.first.starts_with(kubernetes::kObjectPrefix); });
  const std::string count = ", " + Count(keys, are_objects ? "object" : "key");
  if (!deleted_namespaces.empty()) {
    return (deleted_namespaces.size() == 1 ? "namespace " : "namespaces ") +
           ListFirst(PrintableNames(deleted_namespaces)) + count;
  }
  if (keys == 1) return mvcc::PrintableKey(examples.front());
  std::vector<std::string> kinds;
  for (const auto& each : prefixes) {
    const std::string resource = kubernetes::ResourceOfPrefix(each.first);
    const std::string& name = resource.empty() ? each.first : resource;
    kinds.push_back(name.empty() ? "keys without a prefix" : mvcc::PrintableKey(name));
  }
  const std::string where =
      namespaces.empty() ? "" : " in " + ListFirst(PrintableNames(namespaces));
  return ListFirst(kinds) + where + count;
}

std::string Incident::RestoreCommand(const std::string& source) const {
  std::string flags =
      "etcd-warden keys restore " + source + " --at-revision " + std::to_string(first_revision - 1);
  const auto add = [&](const char* flag, const std::string& value) {
    flags.append(" ").append(flag).append(ShellWord(value));
  };
  const auto add_key = [&](const std::string& key) {
    add(key.starts_with('/') ? "" : "--prefix=", key);
  };
  if (keys == examples.size() && keys <= 3 && deleted_namespaces.empty()) {
    for (const std::string& key : examples) add(key.starts_with('-') ? "--prefix=" : "", key);
    return flags;
  }
  const bool has_all_keys = other_keys.size() < kExamplesMax;
  if (namespaces.size() > kFlagsMax ||
      (!has_all_keys && (other_prefixes.size() > kFlagsMax || other_prefixes.contains("")))) {
    return flags + " --all";
  }
  for (const std::string& name : namespaces) add("--namespace ", name);
  if (has_all_keys) {
    std::ranges::for_each(other_keys, add_key);
  } else {
    for (const std::string& prefix : other_prefixes) add("--prefix ", prefix);
  }
  return flags;
}

void Incident::Add(const Incident& part) {
  last_revision = part.last_revision;
  ended = part.ended;
  keys += part.keys;
  derived += part.derived;
  rewritten += part.rewritten;
  AddSomeNames(part.other_prefixes, other_prefixes);
  if (other_keys.size() < kExamplesMax) AddSomeNames(part.other_keys, other_keys);
  AddSomeNames(part.namespaces, namespaces);
  AddSomeNames(part.deleted_namespaces, deleted_namespaces);
  for (const auto& [prefix, count] : part.prefixes) {
    prefixes[prefixes.size() < kNamesMax || prefixes.contains(prefix) ? prefix : ""] += count;
  }
  for (const std::string& key : part.examples) {
    if (examples.size() < kExamplesMax) examples.push_back(key);
  }
}

void IncidentTracker::Add(const mvcc::Record& change, WallTime time, bool is_selected) {
  if (change.revision.main != now_.revision) FinishRevision();
  now_ = {change.revision.main, time};
  const auto key = kubernetes::ParseKey(change.key);
  if (key && key->is_transient()) return;
  // The name of a namespace never begins with a slash.
  const std::string scope = key && !key->Scope().empty()
                                ? std::string(key->Scope())
                                : "/" + std::string(mvcc::PrefixOf(change.key));
  const std::uint64_t hash = mvcc::HashOf(change.key);
  const auto mark = marks_.find(hash);
  const bool is_marked = mark != marks_.end();
  if (change.is_tombstone) {
    if (is_marked) marks_.erase(mark);
    if (!is_marked) NoteDeletion(change, scope, is_selected);
    return;
  }
  std::string buffer;
  const std::string_view value = encryption_.Open(change.key, change.value, buffer);
  if (key && kubernetes::IsBeingDeleted(value)) {
    const bool is_finished = key->Is("pods") && kubernetes::IsFinishedPod(value);
    if (!is_marked && !is_finished && change.lease == 0) NoteDeletion(change, scope, is_selected);
    marks_[hash] = Mark::kBeingDeleted;
    return;
  }
  if (change.lease != 0 || (key && key->Is("pods") && kubernetes::IsFinishedPod(value))) {
    marks_[hash] = Mark::kDoesNotCount;
    return;
  }
  if (is_marked) marks_.erase(mark);
  if (key && key->is_namespace()) {
    const bool is_hidden = !kubernetes::EncryptionMark(value).empty();
    if (change.version <= 1) scopes_.erase(scope);
    if (change.version > 1 && is_hidden) scopes_[scope].hidden_write = now_;
  } else if (is_selected) {
    NoteWrite(change, scope, key && key->is_derived());
  }
}

void IncidentTracker::NoteWrite(const mvcc::Record& change, const std::string& scope,
                                bool is_derived) {
  Open* open = FindOpen(scope);
  if (open == nullptr || scopes_[scope].is_being_deleted) return;
  const Incident& incident = open->incident;
  if (change.version <= 1 && is_derived == incident.is_routine()) {
    const std::uint64_t deleted = is_derived ? incident.keys : incident.keys - incident.derived;
    open->is_closed = open->incident.was_recreated = 2 * ++open->created > deleted;
  }
  // Controllers write the status of other objects during a deletion.
  const auto key = kubernetes::ParseKey(change.key);
  if ((!key || key->is_data()) && !is_derived && open->written.size() < kRememberedKeysMax) {
    open->written.insert(mvcc::HashOf(change.key));
  }
}

void IncidentTracker::NoteDeletion(const mvcc::Record& change, const std::string& scope,
                                   bool is_selected) {
  const auto key = kubernetes::ParseKey(change.key);
  Incident& part = parts_[parts_.size() < kScopesMax || parts_.contains(scope) ? scope : "/"];
  part.first_revision = part.last_revision = now_.revision;
  part.began = part.ended = now_.time;
  if (key && key->is_namespace()) part.deleted_namespaces.insert(scope);
  if (!is_selected) return;
  ++part.keys;
  if (key && key->is_derived()) ++part.derived;
  const Open* open = FindOpen(scope);
  if (open != nullptr && open->written.contains(mvcc::HashOf(change.key))) ++part.rewritten;
  if (scope.starts_with('/')) {
    if (part.other_prefixes.size() < kNamesMax) part.other_prefixes.insert(scope.substr(1));
    if (part.other_keys.size() < kExamplesMax) part.other_keys.emplace(change.key);
  }
  if (!scope.starts_with('/') && part.namespaces.size() < kNamesMax) part.namespaces.insert(scope);
  ++part.prefixes[part.prefixes.size() < kNamesMax ? std::string(mvcc::PrefixOf(change.key)) : ""];
  if (part.examples.size() < kExamplesMax) part.examples.emplace_back(change.key);
}

void IncidentTracker::FinishRevision() {
  for (auto& [name, part] : parts_) {
    Scope& scope = scopes_[name];
    Open& open = Choose(scope, part);
    if (open.incident.keys == 0) part.rewritten = 0;
    // From now on, only the creations of objects that are not derived count.
    if (open.incident.is_routine() && !part.is_routine()) open.created = 0;
    open.incident.Add(part);
    if (!part.is_routine() || !part.deleted_namespaces.empty()) open.last_own = part.ended;
    scope.incident = open.number;
    scope.is_being_deleted = scope.is_being_deleted || !part.deleted_namespaces.empty();
  }
  parts_.clear();
  Forget();
}

bool IncidentTracker::Continues(const Open& open, const Scope& scope, const Incident& part) const {
  const Incident& incident = open.incident;
  if (scope.is_being_deleted) return true;
  if (open.is_closed) return false;
  // Kubernetes deletes the pods of a namespace first, and the rest when the pods have ended.
  const bool has_only_pods = incident.is_routine() && incident.prefixes.contains("/registry/pods/");
  if (open.began_hidden && has_only_pods && part.began - incident.began <= kPodsEnd) return true;
  const Nanoseconds pause = part.began - (incident.is_routine() ? incident.ended : open.last_own);
  if (pause > kIncidentPause) return false;
  if (scope.hidden_write) {
    const bool has_begun_here = scope.hidden_write->revision >= incident.first_revision;
    if (!part.deleted_namespaces.empty()) return has_begun_here;
    const bool is_later = scope.hidden_write->revision > incident.last_revision;
    if (is_later && (pause > kCommandPause || incident.is_routine())) return false;
  }
  if (!part.deleted_namespaces.empty() && incident.is_routine()) return false;
  if (part.is_routine() && part.deleted_namespaces.empty()) return true;
  if (incident.is_routine()) return part.began - incident.began <= kCommandPause;
  // A client has worked with these keys in between, so this is probably another accident.
  if (part.rewritten > 0 && part.keys > incident.keys) return false;
  return pause <= kCommandPause || (part.rewritten == 0 && part.deleted_namespaces.empty());
}

IncidentTracker::Open& IncidentTracker::Choose(Scope& scope, const Incident& part) {
  Open* own = FindByNumber(scope.incident);
  if (own != nullptr && Continues(*own, scope, part)) return *own;
  if (own != nullptr) own->written = {};
  Begin begin{part.first_revision, part.began};
  if (scope.hidden_write && part.began - scope.hidden_write->time <= kIncidentPause) {
    begin = *scope.hidden_write;
  }
  const bool can_join = !part.is_routine() || !part.deleted_namespaces.empty();
  for (auto other = incidents_.rbegin(); can_join && other != incidents_.rend(); ++other) {
    if (other->incident.is_routine()) continue;
    const bool is_simultaneous = part.began - other->last_joined <= kSimultaneous &&
                                 other->incident.first_revision <= begin.revision;
    if (!is_simultaneous || other->is_closed || other->number == scope.incident) break;
    other->last_joined = part.began;
    return *other;
  }
  return incidents_.emplace_back(
      Open{.incident = {.first_revision = begin.revision, .began = begin.time},
           .number = ++numbered_,
           .last_joined = part.began,
           .began_hidden = begin.revision < part.first_revision});
}

IncidentTracker::Open* IncidentTracker::FindByNumber(std::uint64_t number) {
  const auto found = std::ranges::lower_bound(incidents_, number, {}, &Open::number);
  return found != incidents_.end() && found->number == number ? &*found : nullptr;
}

IncidentTracker::Open* IncidentTracker::FindOpen(const std::string& scope) {
  const auto known = scopes_.find(scope);
  Open* open = known == scopes_.end() ? nullptr : FindByNumber(known->second.incident);
  if (open == nullptr) return nullptr;
  if (!open->is_closed && now_.time - open->incident.ended <= kIncidentPause) return open;
  if (!open->written.empty()) open->written = {};
  return nullptr;
}

void IncidentTracker::Forget() {
  if (marks_.size() > kRememberedKeysMax) {
    std::erase_if(marks_, [](const auto& each) { return each.second == Mark::kDoesNotCount; });
    if (marks_.size() > kRememberedKeysMax / 2) marks_.clear();
  }
  if (scopes_.size() > 2 * kScopesMax) {
    std::erase_if(scopes_, [&](const auto& each) { return FindOpen(each.first) == nullptr; });
    if (scopes_.size() > kScopesMax) scopes_.clear();
  }
  if (incidents_.size() <= kept_max_) return;
  // The smallest incident of the older half gives way, a routine one first.
  const auto half = incidents_.begin() + static_cast<std::ptrdiff_t>(kept_max_ / 2 + 1);
  incidents_.erase(std::ranges::min_element(incidents_.begin(), half, {}, [](const Open& each) {
    return std::pair(!each.incident.is_routine(), each.incident.keys);
  }));
  Forget();
}

std::vector<Incident> IncidentTracker::List() {
  FinishRevision();
  std::vector<Incident> all;
  for (const Open& each : incidents_) {
    if (each.incident.keys > 0) all.push_back(each.incident);
  }
  std::ranges::stable_sort(all, {}, &Incident::first_revision);
  return all;
}

}  // namespace warden::archive
