#include "exporter/keys/undo_plan.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "exporter/keys/claims.h"
#include "exporter/keys/conflicts.h"
#include "exporter/keys/living.h"
#include "exporter/keys/volumes.h"
#include "exporter/kubernetes/decode.h"
#include "exporter/kubernetes/object.h"
#include "exporter/kubernetes/present.h"

namespace warden::keys {
namespace {

using kubernetes::Object;
using kubernetes::ObjectKey;
using Names = std::set<std::string, std::less<>>;

void CollectStrings(const ParsedJson& json, Names& strings) {
  if (json.is_string()) strings.insert(json.get<std::string>());
  if (!json.is_structured()) return;
  for (const ParsedJson& each : json) CollectStrings(each, strings);
}

// A live object that may depend on the keys that the undo would delete.
struct NearbyObject {
  Object object;                // has no UID if the value is encrypted
  Names strings = {};           // all strings in its content, which may be references
  std::string volume = {};      // for a PVC, the key of its live volume
  bool deletes_volume = false;  // deleting this PVC also deletes its volume
};

// Finds the objects that must stay, because an object that stays needs them.
class DependencyCheck {
 public:
  // The cluster had `revision_before` when the restore began.
  DependencyCheck(Names deleted, std::int64_t revision_before, const CompareContext& context)
      : deleted_(std::move(deleted)), revision_before_(revision_before), live_(context) {}

  // Returns the reason for each key that must stay.
  Result<std::map<std::string, std::string>> Find() {
    ReadNearbyObjects();
    WARDEN_RETURN_IF_ERROR(live_.status());
    for (std::size_t before = deleted_.size() + 1; deleted_.size() < before;) {
      before = deleted_.size();
      const Names disappearing = FindDisappearing();
      for (const auto& [name, each] : nearby_) {
        if (!disappearing.contains(name)) KeepDependenciesOf(name, each);
        if (each.deletes_volume && !deleted_.contains(each.volume)) {
          Keep(name, "Kubernetes would delete the live volume " + mvcc::PrintableKey(each.volume));
        }
      }
    }
    return std::move(kept_);
  }

 private:
  void ReadNearbyObjects() {
    std::vector<ObjectKey> keys;
    for (const std::string& name : deleted_) {
      const ObjectKey& key = keys.emplace_back(kubernetes::ParseKey(name).value_or(ObjectKey()));
      namespaces_.emplace(key.name_space);
      if (key.is_namespace()) Add(name, live_.Read(name).value_or(""));
    }
    live_.ForEachNear(
        keys, [&](const ObjectKey& /*key*/, const etcd::KeyEntry& entry, std::string_view value) {
          Add(entry.key, value);
          if (entry.create_revision <= revision_before_) older_.insert(entry.key);
        });
  }

  void Add(const std::string& name, std::string_view value) {
    const auto key = kubernetes::ParseKey(name);
    if (!key || key->is_transient()) return;
    NearbyObject& added = nearby_[name];
    added.object = kubernetes::ParseObject(value).value_or(Object());
    if (!added.object.uid.empty()) keys_[added.object.uid] = name;
    if (deleted_.contains(name)) {
      for (const kubernetes::Owner& owner : added.object.owners) owned_.emplace(owner.uid, name);
      if (key->is_data() || key->Is("roles")) data_.emplace(key->name_space, name);
    }
    if (!namespaces_.contains(key->name_space) && !key->is_claim()) return;
    std::optional<ParsedJson> content = kubernetes::ReadContent(value);
    if (!content) return;
    content->erase("metadata");
    CollectStrings(*content, added.strings);
    const std::string volume = key->is_claim() ? FindLiveVolume(*key, value, live_) : "";
    if (volume.empty()) return;
    added.volume = key->KeyOf(kubernetes::kVolumes, volume);
    const auto stored = kubernetes::Decode(live_.Read(added.volume).value_or(""));
    added.deletes_volume =
        !stored.ok() ||
        kubernetes::TextAt(stored->json, "spec.persistentVolumeReclaimPolicy") == "Delete";
  }

  // Returns the keys that the undo deletes, and those that Kubernetes then deletes or no longer
  // needs.
  Names FindDisappearing() const {
    Names disappearing = deleted_;
    for (std::size_t before = 0; before < disappearing.size();) {
      before = disappearing.size();
      for (const auto& [name, each] : nearby_) {
        const ObjectKey key = kubernetes::ParseKey(name).value_or(ObjectKey());
        const auto is_disappearing = [&](const kubernetes::Owner& owner) {
          return keys_.contains(owner.uid) && disappearing.contains(keys_.at(owner.uid));
        };
        const std::vector<kubernetes::Owner>& owners = each.object.owners;
        const bool is_automatic =
            key.is_derived() && !key.is_workload() &&
            deleted_.contains(key.KeyOf(kubernetes::kNamespaces, key.name_space));
        // A restored owner can adopt pods that predate the restore.
        const bool must_keep =
            key.holds_data() || (older_.contains(name) && !each.object.is_being_deleted);
        const bool disappears = owners.empty()
                                    ? is_automatic
                                    : !must_keep && std::ranges::all_of(owners, is_disappearing);
        if (disappears) disappearing.insert(name);
      }
    }
    return disappearing;
  }

  void KeepDependenciesOf(const std::string& name, const NearbyObject& user) {
    const ObjectKey key = kubernetes::ParseKey(name).value_or(ObjectKey());
    const std::string reason = mvcc::PrintableKey(name) + " remains and needs this object";
    for (const std::string& container : key.Containers()) Keep(container, reason);
    for (const kubernetes::Owner& owner : user.object.owners) {
      if (keys_.contains(owner.uid)) Keep(keys_[owner.uid], reason);
    }
    Keep(user.volume, reason);
    const bool is_unread = user.object.uid.empty() && !key.is_data();
    const auto [begin, end] = owned_.equal_range(user.object.uid);
    for (auto each = begin; each != end; ++each) Keep(each->second, reason);
    const auto [first, last] = data_.equal_range(std::string(key.name_space));
    for (auto each = first; each != last; ++each) {
      const std::string_view data = each->second;
      if (is_unread || user.strings.contains(data.substr(data.rfind('/') + 1)))
        Keep(each->second, mvcc::PrintableKey(name) + " remains and may use this object");
    }
  }

  void Keep(const std::string& name, const std::string& reason) {
    if (deleted_.erase(name) > 0) kept_[name] = reason;
  }

  Names deleted_;
  const std::int64_t revision_before_;
  Names namespaces_;  // the namespaces of the deleted keys
  Names older_;       // nearby objects that predate the restore
  LivingObjects live_;
  std::map<std::string, NearbyObject> nearby_;
  std::map<std::string, std::string> keys_;  // the keys of nearby objects, by UID
  // The deleted keys by their owner's UID, and those that hold data by namespace.
  std::multimap<std::string, std::string> owned_;
  std::multimap<std::string, std::string> data_;
  std::map<std::string, std::string> kept_;
};

void Leave(const std::map<std::string, std::string>& reasons, UndoPlan& plan,
           std::map<std::string, Remedy> remedies = {}) {
  for (const auto& [key, reason] : reasons) {
    plan.left.push_back({.key = key, .reason = reason, .remedy = remedies[key]});
  }
  std::erase_if(plan.steps, [&](const UndoStep& each) { return reasons.contains(each.key->key); });
}

ObjectWrite DescribePutBack(const etcd::KeyEntry& now, const OldValue& old,
                            const CompareContext& context) {
  std::string buffer;
  ObjectWrite write{now.key, std::string(context.encryption.Open(now.key, old.value, buffer))};
  const std::string_view value = context.encryption.Open(now.key, now.value, buffer);
  write.now = value;
  const auto before = kubernetes::ParseObject(write.old);
  const auto current = kubernetes::ParseObject(value);
  write.is_other = !before || !current || before->uid != current->uid;
  return write;
}

// Whether an owner of the old value exists, or comes back too.
bool HasOwner(const ObjectWrite& write, const Names& returning, LivingObjects& live) {
  const auto key = kubernetes::ParseKey(write.key);
  const Object object = kubernetes::ParseObject(write.old).value_or(Object());
  const auto exists = [&](const kubernetes::Owner& owner) {
    return returning.contains(owner.uid) ||
           std::ranges::any_of(owner.KeysFor(*key), [&](const std::string& name) {
             return kubernetes::ParseObject(live.Read(name).value_or("")).value_or(Object()).uid ==
                    owner.uid;
           });
  };
  return !key || object.owners.empty() || std::ranges::any_of(object.owners, exists);
}

// Applies a restore's safety checks to the values that the undo puts back.
Status GuardOldValues(std::vector<ObjectWrite> writes, const Names& deleted,
                      const CompareContext& context, UndoPlan& plan) {
  LivingObjects live(context);
  while (true) {
    WARDEN_ASSIGN_OR_RETURN(const std::vector<UnrestoredKey> unsafe,
                            FindUnsafeWrites(writes, false, context));
    std::map<std::string, std::string> reasons;
    for (const UnrestoredKey& each : unsafe) reasons.emplace(each.key, each.reason);
    WARDEN_ASSIGN_OR_RETURN(const Conflicts conflicts, FindConflicts(writes, deleted, context));
    std::map<std::string, Remedy> remedies;
    for (const UnrestoredKey& each : conflicts.refused) {
      if (reasons.emplace(each.key, each.reason).second) remedies[each.key] = each.remedy;
    }
    Names returning;
    for (const ObjectWrite& each : writes) {
      returning.insert(kubernetes::ParseObject(each.old).value_or(Object()).uid);
    }
    for (const ObjectWrite& each : writes) {
      if (!HasOwner(each, returning, live)) {
        reasons.emplace(
            each.key, "the owner of the old value is gone, so Kubernetes would delete the object");
      }
    }
    if (reasons.empty()) return live.status();
    Leave(reasons, plan, std::move(remedies));
    std::erase_if(writes, [&](const ObjectWrite& each) { return reasons.contains(each.key); });
  }
}

}  // namespace

bool IsAsRestored(const ReceiptKey& key, const etcd::KeyEntry& live,
                  const kubernetes::EncryptionKeys& encryption) {
  if (key.outcome == Outcome::kUnknown ? key.Matches(live) : key.revision == live.mod_revision) {
    return true;
  }
  const auto parsed = kubernetes::ParseKey(key.key);
  std::string buffer;
  const std::string_view value = encryption.Open(key.key, live.value, buffer);
  const auto now = IdentifyObject(key.key, value);
  if (!parsed || !key.object || !now || now->uid != key.object->uid) return false;
  // Users also write objects of these kinds. A generated one has an owner or, for Endpoints, the
  // controller's annotation or label.
  const bool is_of_controller =
      parsed->Is("endpoints") ? value.find("endpoints.kubernetes.io/") != std::string_view::npos
                              : !kubernetes::ParseObject(value).value_or(Object()).owners.empty();
  return now->content_crc32c == key.object->content_crc32c ||
         (parsed->is_derived() && !parsed->is_data() && is_of_controller);
}

Result<UndoPlan> PlanUndo(const Receipt& receipt, const CompareContext& context) {
  UndoPlan plan;
  std::vector<ObjectWrite> writes;
  std::set<std::string_view> seen;  // cancelling a deletion can write a key twice
  Names objects;
  for (auto key = receipt.keys.rbegin(); key != receipt.keys.rend(); ++key) {
    if (key->outcome == Outcome::kLeft || !seen.insert(key->key).second) continue;
    if (context.env.stop.stop_requested()) return Status(Code::kCancelled, "interrupted");
    WARDEN_ASSIGN_OR_RETURN(const auto now, ReadKey(context.edits, key->key, context.Within()));
    if (now && IsAsRestored(*key, *now, context.encryption)) {
      // Only an earlier version writes such a key, but its undo files remain valid.
      WARDEN_ASSIGN_OR_RETURN(const bool selects_primary, IsLivePatroniClaim(key->key, context));
      if (selects_primary) {
        plan.left.push_back({.key = key->key, .reason = kPatroniClaimReason});
        continue;
      }
      plan.steps.push_back({&*key, now->mod_revision});
      if (!kubernetes::ParseObjectKey(key->key, now->value)) continue;
      if (key->old) {
        writes.push_back(DescribePutBack(*now, *key->old, context));
      } else {
        objects.insert(key->key);
      }
    } else if (key->outcome == Outcome::kUnknown) {
      continue;  // it was not written
    } else if (now ? key->old && key->old->value == now->value : !key->old) {
      ++plan.unneeded;
    } else {
      plan.left.push_back({key->key, now ? Ending::kNewer : Ending::kGone});
    }
  }
  const std::int64_t before = receipt.keys.empty() ? 0 : receipt.keys.front().after;
  WARDEN_ASSIGN_OR_RETURN(const auto needed, DependencyCheck(objects, before, context).Find());
  for (const auto& each : needed) objects.erase(each.first);
  WARDEN_RETURN_IF_ERROR(GuardOldValues(std::move(writes), objects, context, plan));
  Leave(needed, plan);
  return plan;
}

}  // namespace warden::keys
