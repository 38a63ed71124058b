#include "exporter/keys/undo_plan.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/keys/living.h"
#include "exporter/keys/volumes.h"
#include "exporter/kubernetes/decode.h"
#include "exporter/kubernetes/object.h"

namespace warden::keys {
namespace {

using kubernetes::Object;
using kubernetes::ObjectKey;
using Names = std::set<std::string, std::less<>>;

void CollectTexts(const ParsedJson& json, Names& texts) {
  if (json.is_string()) texts.insert(json.get<std::string>());
  if (!json.is_structured()) return;
  for (const ParsedJson& each : json) CollectTexts(each, texts);
}

// A living object near the keys that the undo would delete.
struct Neighbour {
  Object object;            // without a uid if it is encrypted
  Names texts = {};         // of the specification: the names of all that the object can use
  std::string volume = {};  // of a claim: the key of its living volume
  bool destroys = false;    // the deletion of this claim deletes its volume
};

// Finds the objects that must stay, because an object that stays needs them.
class Needs {
 public:
  Needs(Names deleted, const CompareTools& tools)
      : deleted_(std::move(deleted)), tools_(tools), living_(tools) {}

  // Returns the reason for each key that must stay.
  Result<std::map<std::string, std::string>> Find() {
    ReadNeighbours();
    WARDEN_RETURN_IF_ERROR(living_.status());
    for (std::size_t before = deleted_.size() + 1; deleted_.size() < before;) {
      before = deleted_.size();
      const Names going = FindGoing();
      for (const auto& [name, each] : neighbours_) {
        if (!going.contains(name)) KeepNeedsOf(name, each);
        if (each.destroys && !deleted_.contains(each.volume)) {
          Keep(name,
               "Kubernetes would delete the living volume " + mvcc::PrintableKey(each.volume));
        }
      }
    }
    return std::move(kept_);
  }

 private:
  void ReadNeighbours() {
    std::set<std::pair<std::string, std::string>> spaces;  // with their roots
    Names prefixes;
    for (const std::string& name : deleted_) {
      const auto key = kubernetes::ParseKey(name);
      if (!key) continue;
      for (const std::string& root : key->Roots()) {
        if (!key->Scope().empty()) spaces.emplace(root, key->Scope());
      }
      if (key->IsIn(kubernetes::kVolumes)) prefixes.insert(key->KeyOf(kubernetes::kClaims, ""));
      const std::size_t dot = key->name.find('.');
      if (key->IsIn(kubernetes::kDefinitions) && dot != std::string_view::npos) {
        prefixes.insert(key->KeyOf(key->name.substr(dot + 1), "/").append(key->name, 0, dot) + "/");
      }
      if (key->Scope().empty()) Add(name, living_.Read(name).value_or(""));
    }
    std::map<std::string, std::vector<std::string>> folders;
    for (const auto& [root, space] : spaces) {
      if (!folders.contains(root)) folders[root] = living_.ListFolders(root);
      for (const std::string& folder : folders[root]) prefixes.insert(folder + space + "/");
    }
    for (const std::string& prefix : prefixes) {
      living_.ForEach(prefix, [&](const etcd::KeyEntry& entry) {
        std::string buffer;
        Add(entry.key, tools_.encryption.Open(entry.key, entry.value, buffer));
        return true;
      });
    }
  }

  void Add(const std::string& name, std::string_view value) {
    const auto key = kubernetes::ParseKey(name);
    if (!key || key->is_transient()) return;
    Neighbour& added = neighbours_[name];
    added.object = kubernetes::ParseObject(value).value_or(Object());
    if (!added.object.uid.empty()) keys_[added.object.uid] = name;
    const Result<kubernetes::Decoded> decoded = kubernetes::Decode(value);
    if (!decoded.ok()) return;
    CollectTexts(kubernetes::FieldAt(decoded->json, "spec"), added.texts);
    const std::string volume = key->is_claim() ? FindLivingVolume(*key, value, living_) : "";
    if (volume.empty()) return;
    added.volume = key->KeyOf(kubernetes::kVolumes, volume);
    const auto stored = kubernetes::Decode(living_.Read(added.volume).value_or(""));
    added.destroys =
        !stored.ok() ||
        kubernetes::TextAt(stored->json, "spec.persistentVolumeReclaimPolicy") == "Delete";
  }

  // The deleted keys, and what Kubernetes then deletes by itself or needs no longer.
  Names FindGoing() const {
    Names going = deleted_;
    for (std::size_t before = 0; before < going.size();) {
      before = going.size();
      for (const auto& [name, each] : neighbours_) {
        const ObjectKey key = kubernetes::ParseKey(name).value_or(ObjectKey());
        const auto is_going = [&](const kubernetes::Owner& owner) {
          return keys_.contains(owner.uid) && going.contains(keys_.at(owner.uid));
        };
        const std::vector<kubernetes::Owner>& owners = each.object.owners;
        const bool goes = owners.empty() ? key.is_derived() && !key.is_workload()
                                         : !key.is_data() && std::ranges::all_of(owners, is_going);
        if (goes) going.insert(name);
      }
    }
    return going;
  }

  void KeepNeedsOf(const std::string& name, const Neighbour& user) {
    const ObjectKey key = kubernetes::ParseKey(name).value_or(ObjectKey());
    const std::string reason = mvcc::PrintableKey(name) + " stays, and needs this object";
    for (const std::string& container : key.Containers()) Keep(container, reason);
    for (const kubernetes::Owner& owner : user.object.owners) {
      if (keys_.contains(owner.uid)) Keep(keys_[owner.uid], reason);
    }
    Keep(user.volume, reason);
    const bool is_unread = user.object.uid.empty() && !key.is_data();
    const auto is_owner = [&](const kubernetes::Owner& each) {
      return each.uid == user.object.uid;
    };
    for (const std::string& other : Names(deleted_)) {
      const auto own = neighbours_.find(other);
      const auto other_key = kubernetes::ParseKey(other);
      if (own == neighbours_.end() || !other_key) continue;
      const bool is_used = other_key->is_data() && other_key->name_space == key.name_space &&
                           (is_unread || user.texts.contains(other_key->name));
      if (is_used || std::ranges::any_of(own->second.object.owners, is_owner)) Keep(other, reason);
    }
  }

  void Keep(const std::string& name, const std::string& reason) {
    if (deleted_.erase(name) > 0) kept_[name] = reason;
  }

  Names deleted_;
  const CompareTools& tools_;
  LivingObjects living_;
  std::map<std::string, Neighbour> neighbours_;
  std::map<std::string, std::string> keys_;  // of the neighbours, by their uids
  std::map<std::string, std::string> kept_;
};

// Says why the value that the restore has replaced must not come back; empty: it may.
std::string GuardOldValue(const ReceiptKey& key, const etcd::KeyEntry& now,
                          const CompareTools& tools, LivingObjects& living) {
  const auto parsed = kubernetes::ParseObjectKey(key.key, now.value);
  if (!key.old || !parsed) return "";
  std::string old_buffer;
  std::string buffer;
  const std::string_view old = tools.encryption.Open(key.key, key.old->value, old_buffer);
  const std::string_view value = tools.encryption.Open(key.key, now.value, buffer);
  if (kubernetes::IsBeingDeleted(old)) {
    return "the restore has ended a deletion; to delete the object again, use kubectl";
  }
  if (!parsed->is_claim()) return "";
  const auto before = kubernetes::ParseObject(old);
  const auto current = kubernetes::ParseObject(value);
  if (!before || !current) return "the claim is encrypted; give --encryption-config";
  const std::string volume =
      before->uid == current->uid ? "" : FindLivingVolume(*parsed, value, living);
  return volume.empty() ? "" : "Kubernetes would release the living volume " + ToSingleLine(volume);
}

Status KeepNeeded(const Names& objects, const CompareTools& tools, UndoPlan& plan) {
  if (objects.empty()) return {};
  WARDEN_ASSIGN_OR_RETURN(const auto kept, Needs(objects, tools).Find());
  for (const auto& [key, reason] : kept) plan.left.push_back({.key = key, .reason = reason});
  std::erase_if(plan.steps, [&](const UndoStep& each) { return kept.contains(each.key->key); });
  return {};
}

}  // namespace

bool IsAsRestored(const ReceiptKey& key, const etcd::KeyEntry& living,
                  const kubernetes::EncryptionKeys& encryption) {
  if (key.outcome == Outcome::kUnknown ? key.Matches(living)
                                       : key.revision == living.mod_revision) {
    return true;
  }
  const auto parsed = kubernetes::ParseKey(key.key);
  std::string buffer;
  const auto now = IdentifyObject(key.key, encryption.Open(key.key, living.value, buffer));
  if (!parsed || !key.object || !now || now->uid != key.object->uid) return false;
  return now->content_crc32c == key.object->content_crc32c ||
         (parsed->is_derived() && !parsed->is_data());
}

Result<UndoPlan> PlanUndo(const Receipt& receipt, const CompareTools& tools) {
  UndoPlan plan;
  LivingObjects living(tools);
  std::set<std::string_view> seen;  // a rescue can write a key twice
  Names objects;
  for (auto key = receipt.keys.rbegin(); key != receipt.keys.rend(); ++key) {
    if (key->outcome == Outcome::kLeft || !seen.insert(key->key).second) continue;
    if (tools.stop.stop_requested()) return Status(Code::kCancelled, "interrupted");
    WARDEN_ASSIGN_OR_RETURN(const auto now, ReadKey(tools.edits, key->key, tools.Within()));
    if (now && IsAsRestored(*key, *now, tools.encryption)) {
      const std::string danger = GuardOldValue(*key, *now, tools, living);
      if (!danger.empty()) {
        plan.left.push_back({.key = key->key, .reason = danger});
        continue;
      }
      plan.steps.push_back({&*key, now->mod_revision});
      if (!key->old && kubernetes::ParseObjectKey(key->key, now->value)) objects.insert(key->key);
    } else if (key->outcome == Outcome::kUnknown) {
      continue;  // it was not written
    } else if (now ? key->old && key->old->value == now->value : !key->old) {
      ++plan.unneeded;
    } else {
      plan.left.push_back({key->key, now ? Ending::kNewer : Ending::kGone});
    }
  }
  WARDEN_RETURN_IF_ERROR(living.status());
  WARDEN_RETURN_IF_ERROR(KeepNeeded(objects, tools, plan));
  return plan;
}

}  // namespace warden::keys
