#include "exporter/deletions/incident_tracker.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "exporter/mvcc/census.h"
#include "exporter/mvcc/key_table.h"

namespace warden::deletions {
namespace {

// The longest pauses between two requests of one command or script.
constexpr Seconds kPauseInOneResource{15};  // of one namespace, or below one prefix
constexpr Seconds kPauseInOneScope{5};      // one namespace, or one resource in all namespaces
constexpr Seconds kPauseWithoutNamespace{2};
constexpr Seconds kPauseOfOneList{1};
// Steady churn is split into incidents of this length.
constexpr Seconds kChurnSpan{60};
// A controller can finish its pass over a namespace after a restore has cancelled the deletion.
constexpr Seconds kPassAfterCancellation{10};
constexpr Seconds kSettledAge{3'600};
constexpr std::size_t kSteadyChurnCycles = 5;

constexpr std::size_t kExamplesMax = 20;
constexpr std::size_t kNamesMax = 200;
constexpr std::size_t kScopesMax = 4'000;
constexpr std::size_t kLostKeysMax = 200'000;

void AddName(std::string_view name, std::set<std::string>& names) {
  if (names.size() < kNamesMax) names.emplace(name);
}

std::optional<Nanoseconds> AgeAt(WallTime now, const KeyFacts& facts) {
  // The clock of the API server can be a little ahead.
  if (!facts.created || *facts.created > now + kShortLife) return std::nullopt;
  return now - *facts.created;
}

bool IsYoung(WallTime now, const KeyFacts& facts) {
  return AgeAt(now, facts).value_or(kShortLife) < kShortLife;
}

// Deleting a PVC or a volume waits for its pods, so a restore can still cancel it.
bool IsStorage(const kubernetes::ObjectKey& key) {
  return key.is_claim() || key.IsIn(kubernetes::kVolumes);
}

}  // namespace

std::string IncidentTracker::PrefixOf(std::string_view key) const {
  const auto object = inventory_.Parse(key);
  return std::string(object ? object->folder : mvcc::PrefixOf(key));
}

std::string IncidentTracker::ScopeOf(std::string_view key) const {
  const auto object = inventory_.Parse(key);
  return std::string(object ? object->Scope() : "");
}

void IncidentTracker::Add(const mvcc::Record& change, WallTime time) {
  if (change.revision.main != revision_) FinishRevision();
  revision_ = change.revision.main;
  now_ = time;
  const auto key = inventory_.Parse(change.key);
  const KeyFacts before = inventory_.Find(change.key);
  const auto objects = key ? inventory_.CountObjects(*key) : std::nullopt;
  const KeyFacts facts = inventory_.Apply(change, time);
  // The value may have just shown that the key is not an object.
  if (const auto object = inventory_.Parse(change.key); object && object->is_transient()) return;
  const bool is_deleted = change.is_tombstone || facts.is_being_deleted;
  if (!is_deleted) return NoteWrite(change, facts);
  if (before.is_being_deleted) {
    if (change.is_tombstone) containers_.erase(std::string(change.key));
    return;
  }
  // A restore creates a plain key again, but its data is as old as before.
  bool is_old_data = false;
  std::uint64_t last_deleted_by = 0;
  if (const auto back = restored_keys_.extract(mvcc::HashOf(change.key))) {
    last_deleted_by = back.mapped();
    const auto incident = incidents_.find(last_deleted_by);
    if (incident != incidents_.end()) {
      ++incident->second.deleted_again;
      is_old_data = 2 * incident->second.CountNewKeys() < incident->second.keys;
    }
  }
  // A deleted pod ends as failed, so only the facts from before the deletion count.
  KeyFacts known = change.is_tombstone ? before : facts;
  known.is_finished = before.revision == 0 ? facts.is_finished : before.is_finished;
  pending_.push_back(
      {.deletion = {std::string(change.key), revision_, known.is_encrypted},
       .facts = known,
       .objects = objects,
       .is_new = !is_old_data && AgeAt(now_, known).value_or(kNewKeyAge) < kNewKeyAge,
       .is_gone = change.is_tombstone,
       .last_deleted_by = last_deleted_by});
}

void IncidentTracker::NoteWrite(const mvcc::Record& change, const KeyFacts& facts) {
  const auto key = inventory_.Parse(change.key);
  if (key && key->is_container()) NoteContainer(change, facts);
  if (key && IsStorage(*key)) containers_.erase(std::string(change.key));
  const bool is_new = change.version <= 1;
  const std::uint64_t hash = mvcc::HashOf(change.key);
  auto lost = lost_keys_.find(hash + facts.uid);  // see Join
  if (lost == lost_keys_.end()) lost = lost_keys_.find(hash);
  if (lost != lost_keys_.end()) {
    const auto incident = incidents_.find(lost->second.incident);
    const bool is_same =
        lost->second.uid == facts.uid && lost->second.ciphertext_hash == facts.ciphertext_hash;
    if (incident != incidents_.end() && (is_same || is_new)) {
      ++(is_same ? incident->second.restored : incident->second.replaced);
      if (std::exchange(lost->second.is_missing, false)) --incident->second.missing;
    }
    if (!is_same) return;
    if (restored_keys_.size() < kLostKeysMax) restored_keys_[hash] = lost->second.incident;
    lost_uids_.erase(lost->second.uid);
    lost_keys_.erase(lost);
    return;
  }
  if (!is_new || facts.has_lease) return;
  const std::string prefix = PrefixOf(change.key);
  if (const auto churn = churn_by_prefix_.find(prefix); churn != churn_by_prefix_.end()) {
    churn->second.has_created = true;
  }
  for (const auto& [number, requests] : requests_) {
    const bool is_recent = now_ - requests.last <= kPauseInOneResource;
    if (is_recent && requests.prefixes.contains(prefix) &&
        requests.scopes.contains(ScopeOf(change.key))) {
      ++incidents_.at(number).created;
    }
  }
  // Nothing can be created in a namespace that is being deleted.
  if (!key || key->name_space.empty()) return;
  const auto container = containers_.find(key->KeyOf(kubernetes::kNamespaces, key->name_space));
  if (container != containers_.end() && container->second.is_suspected)
    containers_.erase(container);
}

void IncidentTracker::NoteContainer(const mvcc::Record& change, const KeyFacts& facts) {
  const auto found = containers_.find(change.key);
  const bool is_known = found != containers_.end() && found->second.incident != 0;
  if (change.version <= 1) {
    containers_.erase(std::string(change.key));
  } else if (facts.is_encrypted && !is_known) {
    containers_[std::string(change.key)] = {
        .revision = revision_, .active = now_, .is_suspected = true};
  } else if (!facts.is_encrypted && is_known && !found->second.is_cancelled) {
    found->second.is_cancelled = true;
    found->second.active = now_;
  }
}

void IncidentTracker::FinishRevision() {
  if (pending_.empty()) return;
  const auto has_lease = [](const Pending& each) { return each.facts.has_lease; };
  std::vector<Pending> with_lease;
  std::ranges::copy_if(pending_, std::back_inserter(with_lease), has_lease);
  std::erase_if(pending_, has_lease);
  std::vector<Pending*> uncaused;
  Pending* first_unusual = nullptr;
  for (Pending& each : pending_) {
    const bool is_routine = IsRoutine(each);
    if (const std::uint64_t cause = FindCause(each, is_routine); cause != 0) {
      Join(cause, each);
    } else if (!each.facts.is_finished) {
      uncaused.push_back(&each);
      if (!is_routine && first_unusual == nullptr) first_unusual = &each;
    }
  }
  if (first_unusual != nullptr) {
    const std::uint64_t number = FindByTime(*first_unusual);
    incidents_.at(number).is_routine = false;
    Requests& requests = requests_[number];
    requests.last = now_;
    for (const Pending* each : uncaused) {
      AddName(ScopeOf(each->deletion.key), requests.scopes);
      AddName(PrefixOf(each->deletion.key), requests.prefixes);
      Join(number, *each);
    }
    // Lease expiry deletes only keys with that lease, so these keys were deleted by a request.
    for (const Pending& each : with_lease) Join(number, each);
  } else if (!uncaused.empty()) {
    const std::uint64_t number = FindRoutine(*uncaused.front());
    for (const Pending* each : uncaused) Join(number, *each);
  }
  pending_ = {};
  EvictOldState();
}

// Returns the number of the incident that has caused the deletion, or 0.
std::uint64_t IncidentTracker::FindCause(Pending& each, bool is_routine) {
  const auto key = inventory_.Parse(each.deletion.key);
  if (!key) return 0;
  if (const auto own = containers_.find(each.deletion.key);
      own != containers_.end() && own->second.is_suspected) {
    const std::int64_t began = own->second.revision;
    if (const std::uint64_t number = FindContainer(own->first, false); number != 0) {
      each.deletion.revision = began;
      return number;
    }
  }
  const bool is_old_data = key->holds_data() && !IsYoung(now_, each.facts);
  for (const std::string& container : key->Containers()) {
    const std::uint64_t number = FindContainer(container, is_routine);
    if (number == 0) continue;
    if (is_old_data) incidents_.at(number).is_routine = false;
    // `kubectl delete -f` names the objects of a namespace too, and then continues with others.
    const auto requests = requests_.find(number);
    if (requests != requests_.end() && now_ - requests->second.last <= kPauseOfOneList) {
      requests->second.last = now_;
    }
    return number;
  }
  const auto is_recent = [&](const auto& found, const auto& all) {
    if (found == all.end() || now_ - found->second.time > kIncidentMemory) return false;
    // A deletion after a restore is no longer a part of the incident.
    const auto incident = incidents_.find(found->second.incident);
    return incident != incidents_.end() && incident->second.restored == 0;
  };
  const auto by_uid = lost_uids_.find(each.facts.owner_uid);
  if (is_recent(by_uid, lost_uids_)) return by_uid->second.incident;
  // An encrypted owner has no known uid.
  const auto by_key = lost_keys_.find(each.facts.owner_key);
  const bool fits =
      is_recent(by_key, lost_keys_) && (each.facts.owner_uid == 0 || by_key->second.uid == 0);
  return fits ? by_key->second.incident : 0;
}

std::uint64_t IncidentTracker::FindContainer(const std::string& key, bool is_routine) {
  const auto found = containers_.find(key);
  if (found == containers_.end()) return 0;
  Container& container = found->second;
  const Nanoseconds pause = now_ - container.active;
  if (container.is_cancelled && (is_routine || pause > kPassAfterCancellation)) return 0;
  if (container.is_suspected) {
    if (pause > (container.incident == 0 ? kChurnSpan : kIncidentMemory)) return 0;
    if (container.incident == 0) container.incident = Begin(container.revision, container.active);
    container.active = now_;
  }
  const auto incident = incidents_.find(container.incident);
  if (incident == incidents_.end()) return 0;
  if (container.is_suspected && !is_routine) incident->second.is_routine = false;
  return container.incident;
}

// Deleting a young key is routine under a prefix with constant churn. So is deleting an owned
// object that holds no data. If such an object is old and of a kind that controllers do not usually
// generate, it needs more evidence: it is replaced (see List), its owner's deletion was routine, or
// its resource has constant churn.
bool IncidentTracker::IsRoutine(Pending& each) {
  const std::string prefix = PrefixOf(each.deletion.key);
  if (IsYoung(now_, each.facts) && HasSteadyChurn(prefix)) return true;
  const auto key = inventory_.Parse(each.deletion.key);
  if (!key || key->holds_data()) return false;
  // Kubernetes removes these objects itself, although they have no owner reference.
  if (each.facts.is_finished || key->Is("volumeattachments") ||
      key->Is("certificatesigningrequests")) {
    return true;
  }
  // Without the value, only the kind can tell that the object had an owner.
  if (key->is_derived()) return each.facts.has_owner() || each.facts.uid == 0;
  if (!each.facts.has_owner()) return false;
  each.is_replaceable = true;
  return AgeAt(now_, each.facts).value_or(kSettledAge) < kSettledAge ||
         routine_uids_.contains(each.facts.owner_uid) || HasSteadyChurn(prefix);
}

// Returns whether keys with this prefix are regularly created and deleted. Also records the current
// deletion.
bool IncidentTracker::HasSteadyChurn(const std::string& prefix) {
  if (churn_by_prefix_.size() >= kScopesMax && !churn_by_prefix_.contains(prefix)) return false;
  Churn& churn = churn_by_prefix_[prefix];
  std::deque<WallTime>& cycles = churn.cycles;
  while (!cycles.empty() && now_ - cycles.front() > kIncidentMemory) cycles.pop_front();
  const bool is_steady = cycles.size() >= kSteadyChurnCycles;
  if (cycles.empty() || (churn.has_created && now_ - cycles.back() >= kPauseOfOneList)) {
    churn.has_created = false;
    cycles.push_back(now_);
    if (cycles.size() > kSteadyChurnCycles) cycles.pop_front();
  }
  return is_steady;
}

// The less a deletion has in common with the requests of an incident, the sooner it must follow.
std::uint64_t IncidentTracker::FindByTime(const Pending& each) {
  const auto key = inventory_.Parse(each.deletion.key);
  const std::string scope = ScopeOf(each.deletion.key);
  const std::string prefix = PrefixOf(each.deletion.key);
  const auto continues = [&](const DeletionIncident& incident, const Requests& requests) {
    const Nanoseconds pause = now_ - requests.last;
    if (incident.tenant != (key ? key->Tenant() : "")) return false;
    if (incident.is_turnover() &&
        (pause > kPauseOfOneList || pending_.size() > 1 || now_ - incident.began > kChurnSpan)) {
      return false;
    }
    if (2 * incident.restored > incident.keys && pause > kPauseOfOneList) return false;
    const bool has_prefix = requests.prefixes.contains(prefix);
    const bool has_scope = requests.scopes.contains(scope) && (has_prefix || !scope.empty());
    const bool is_unbound = scope.empty() || requests.scopes.contains("");
    if (key && key->is_container() && (has_prefix || !has_scope)) {
      return (has_prefix || is_unbound) && pause <= kPauseOfOneList;
    }
    if (has_scope && has_prefix) return pause <= kPauseInOneResource;
    if (has_scope || has_prefix) return pause <= kPauseInOneScope;
    return is_unbound && pause <= kPauseWithoutNamespace;
  };
  for (auto other = requests_.rbegin(); other != requests_.rend(); ++other) {
    if (continues(incidents_.at(other->first), other->second)) return other->first;
  }
  return Begin(revision_, now_);
}

std::uint64_t IncidentTracker::FindRoutine(const Pending& each) {
  const auto key = inventory_.Parse(each.deletion.key);
  if (routines_.size() >= kScopesMax) routines_.clear();
  std::uint64_t& number =
      routines_[key ? key->KeyOf("", key->Scope()) : PrefixOf(each.deletion.key)];
  const auto last = incidents_.find(number);
  const bool continues = last != incidents_.end() && last->second.is_routine &&
                         now_ - last->second.ended <= kPauseInOneScope &&
                         now_ - last->second.began <= kChurnSpan;
  if (!continues) number = Begin(revision_, now_);
  return number;
}

std::uint64_t IncidentTracker::Begin(std::int64_t revision, WallTime time) {
  incidents_[++last_number_] = {.id = "", .first_revision = revision, .began = time};
  return last_number_;
}

void IncidentTracker::Join(std::uint64_t number, const Pending& each) {
  DeletionIncident& incident = incidents_.at(number);
  const std::string& name = each.deletion.key;
  const auto key = inventory_.Parse(name);
  if (incident.keys++ == 0) {
    incident.id = MakeIncidentId(revision_, name);
    incident.tenant = key ? key->Tenant() : "";
  }
  ++incident.missing;
  incident.last_revision = revision_;
  incident.ended = now_;
  if (incident.examples.size() < kExamplesMax) incident.examples.push_back(name);
  std::string prefix = PrefixOf(name);
  if (incident.resources.size() >= kNamesMax && !incident.resources.contains(prefix)) prefix = "";
  DeletedResource& resource = incident.resources[prefix];
  if (resource.keys++ == 0 && !prefix.empty()) {
    resource.name = key ? key->Resource() : prefix;
    resource.is_derived = key && key->is_derived() && !key->is_data();
    resource.has_namespaces = key && !key->name_space.empty();
    resource.before = each.objects;
  }
  // The changes that the daemon missed while it was down all arrive at the same time. A key that
  // came and went several times meanwhile is only one lost key.
  if (each.is_new || each.last_deleted_by == number) ++resource.new_keys;
  resource.age_weight += WeighAge(AgeAt(now_, each.facts));
  if (key && !key->Scope().empty()) AddName(key->Scope(), incident.namespaces);
  if (key && key->is_container()) {
    AddName(key->name,
            key->is_namespace() ? incident.deleted_namespaces : incident.deleted_definitions);
  }
  if (key && (key->is_container() || IsStorage(*key))) {
    containers_.erase(name);
    if (!each.is_gone) containers_[name] = {.incident = number, .active = now_};
  }
  if (!incident.is_routine && lost_keys_.size() < kLostKeysMax) {
    const DeletedKey lost{.incident = number,
                          .uid = each.facts.uid,
                          .ciphertext_hash = each.facts.ciphertext_hash,
                          .time = now_};
    // A replacement is often deleted so that the original can be restored, so the original is
    // kept under its key and UID together.
    const std::uint64_t hash = mvcc::HashOf(name);
    const DeletedKey original = std::exchange(lost_keys_[hash], lost);
    if (original.uid != 0 && original.uid != lost.uid) lost_keys_[hash + original.uid] = original;
    if (lost.uid != 0) lost_uids_[lost.uid] = lost;
  }
  if (incident.is_routine && routine_uids_.size() < kLostKeysMax)
    routine_uids_[each.facts.uid] = now_;
  if (each.is_replaceable) ++incident.owned;
  if (visitor_) visitor_(each.deletion, incident);
}

void IncidentTracker::EvictOldState() {
  std::erase_if(requests_,
                [&](const auto& each) { return now_ - each.second.last > kPauseInOneResource; });
  if (now_ - last_eviction_ > kChurnSpan) {
    last_eviction_ = now_;
    const auto is_old = [&](WallTime time) { return now_ - time > kIncidentMemory; };
    std::erase_if(lost_uids_, [&](const auto& each) { return is_old(each.second.time); });
    std::erase_if(routine_uids_, [&](const auto& each) { return is_old(each.second); });
    std::erase_if(lost_keys_, [&](const auto& each) {
      return !incidents_.contains(each.second.incident) ||
             (lost_keys_.size() > kLostKeysMax / 2 && is_old(each.second.time));
    });
    std::erase_if(restored_keys_,
                  [&](const auto& each) { return !incidents_.contains(each.second); });
    std::erase_if(churn_by_prefix_,
                  [&](const auto& each) { return is_old(each.second.cycles.back()); });
    std::erase_if(containers_, [&](const auto& each) {
      return (each.second.is_suspected || each.second.is_cancelled) && is_old(each.second.active);
    });
  }
  if (incidents_.size() <= 2 * kept_max_) return;
  // Evict routine incidents first, then those with a low weight, and last those that can still
  // grow.
  std::set<std::uint64_t> growing;
  for (const auto& each : containers_) growing.insert(each.second.incident);
  std::vector<std::tuple<bool, bool, double, std::uint64_t>> ranked;
  for (const auto& [number, each] : incidents_) {
    const bool can_grow = growing.contains(number) || requests_.contains(number);
    ranked.emplace_back(!each.is_routine, can_grow, each.is_routine ? 0 : each.Weight(), number);
  }
  std::ranges::sort(ranked);
  ranked.resize(incidents_.size() - kept_max_);
  for (const auto& each : ranked) {
    incidents_.erase(std::get<3>(each));
    requests_.erase(std::get<3>(each));
  }
}

void IncidentTracker::ForgetBefore(WallTime time) {
  std::erase_if(incidents_, [&](const auto& each) {
    return each.second.ended < time && !requests_.contains(each.first);
  });
}

bool IncidentTracker::CanGrow(std::int64_t first, std::int64_t last) {
  FinishRevision();
  return std::ranges::any_of(incidents_, [&](const auto& each) {
    const DeletionIncident& incident = each.second;
    if (incident.first_revision > last || incident.last_revision < first) return false;
    const Seconds pause = incident.is_routine ? kPauseInOneScope : kIncidentMemory;
    return now_ - incident.ended <= pause || IsUnfinished(each.first);
  });
}

bool IncidentTracker::IsUnfinished(std::uint64_t number) const {
  return std::ranges::any_of(containers_, [&](const auto& each) {
    return each.second.incident == number && !each.second.is_suspected && !each.second.is_cancelled;
  });
}

std::vector<DeletionIncident> IncidentTracker::List() {
  FinishRevision();
  std::vector<DeletionIncident> all;
  for (const auto& [number, each] : incidents_) {
    DeletionIncident& listed = all.emplace_back(each);
    listed.is_unfinished = IsUnfinished(number);
    listed.is_routine |= each.owned == each.keys && each.replaced + each.created >= each.keys;
  }
  std::ranges::stable_sort(all, {}, &DeletionIncident::first_revision);
  return all;
}

}  // namespace warden::deletions
