#include "exporter/keys/related.h"

#include <fmt/core.h>

#include <map>
#include <set>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/keys/living.h"
#include "exporter/kubernetes/decode.h"
#include "exporter/kubernetes/resource.h"

namespace warden::keys {
namespace {

using kubernetes::FieldAt;
using kubernetes::TextAt;

ParsedJson DecodeOrNull(std::string_view value) {
  Result<kubernetes::Decoded> decoded = kubernetes::Decode(value);
  return decoded.ok() ? std::move(decoded->json) : ParsedJson();
}

// Kubernetes deletes these objects with another one, although they have no owner reference.
// Returns the key of their Service or the UID of their service account, and otherwise nothing.
std::string FindImplicitOwner(const kubernetes::ObjectKey& key, std::string_view value) {
  constexpr std::string_view kAccountUid = "kubernetes.io/service-account.uid";
  if (key.Is("endpoints")) {
    return key.KeyOf(kubernetes::kServices, fmt::format("{}/{}", key.name_space, key.name));
  }
  if (!key.Is("secrets") || value.find(kAccountUid) == std::string_view::npos) return "";
  const ParsedJson secret = DecodeOrNull(value);
  return FindString(FieldAt(secret, "metadata.annotations"), kAccountUid).value_or("");
}

class RelatedKeyFinder {
 public:
  RelatedKeyFinder(const CompareContext& context, Forecast& forecast)
      : context_(context), live_(context), forecast_(forecast) {}

  void Note(const mvcc::Record& record, bool is_restored) {
    const auto key = kubernetes::ParseKey(record.key);
    if (!key) return;
    std::string buffer;
    const std::string_view value = context_.encryption.Open(record.key, record.value, buffer);
    const std::string name(record.key);
    if (key->IsIn(kubernetes::kCrdFolder) || key->IsIn(kubernetes::kVolumes)) {
      const bool is_volume = key->IsIn(kubernetes::kVolumes);
      saved_[name] = {.is_restored = is_restored,
                      .is_deleted_with_claim =
                          is_volume && TextAt(DecodeOrNull(value),
                                              "spec.persistentVolumeReclaimPolicy") == "Delete"};
    }
    if (is_restored) return NoteRestored(name, *key, value);
    // Deleting a CRD deletes its objects, so it counts as their owner.
    if (key->is_custom()) owned_.insert({key->Resource(), {name, name}});
    const std::string implicit_owner = FindImplicitOwner(*key, value);
    if (!implicit_owner.empty()) owned_.insert({implicit_owner, {name, name}});
    if (value.starts_with('{') && value.find("ownerReferences") == value.npos) return;
    const kubernetes::Object object = kubernetes::ParseObject(value).value_or(kubernetes::Object());
    for (const kubernetes::Owner& owner : object.owners)
      owned_.insert({owner.uid, {name, object.uid}});
  }

  void Finish() {
    for (const std::string& definition : definitions_) CheckDefinition(definition);
    for (const Claim& claim : claims_) CheckVolume(claim);
    CheckOwned();
    if (unreadable_ > 0) {
      AddNote("the volumes or Endpoints of " + Count(unreadable_, "object") +
              " could not be checked, because values are encrypted; pass --encryption-config");
    }
    if (!live_.doubt().empty()) {
      AddNote("not all definitions and volumes could be checked: " + live_.doubt());
    }
  }

 private:
  struct Saved {
    bool is_restored = false;
    bool is_deleted_with_claim = false;
  };
  struct Claim {
    std::string key;
    std::string uid;
    std::string volume;
  };
  struct Owned {
    std::string key;
    std::string uid;
  };

  void AddNote(std::string text) { forecast_.remarks.push_back(std::move(text)); }

  void NoteRestored(const std::string& name, const kubernetes::ObjectKey& key,
                    std::string_view value) {
    const std::optional<kubernetes::Object> object = kubernetes::ParseObject(value);
    if (object) uids_.push_back(object->uid);
    if (key.IsIn(kubernetes::kCrdFolder)) uids_.emplace_back(key.name);
    if (key.is_custom()) definitions_.insert(key.KeyOf(kubernetes::kCrdFolder, key.Resource()));
    if (!key.is_claim() && !key.IsIn(kubernetes::kServices)) return;
    if (!kubernetes::EncryptionMark(value).empty()) ++unreadable_;
    if (!object) return;
    const ParsedJson json = DecodeOrNull(value);
    if (!key.is_claim()) {
      // With a selector, Kubernetes recreates the Endpoints.
      if (FieldAt(json, "spec.selector").empty()) uids_.push_back(name);
    } else if (const std::string volume = TextAt(json, "spec.volumeName"); !volume.empty()) {
      claims_.push_back({name, object->uid, key.KeyOf(kubernetes::kVolumes, volume)});
    }
  }

  bool IsMissing(const std::string& key) { return !live_.Read(key) && live_.doubt().empty(); }

  void CheckDefinition(const std::string& key) {
    const auto saved = saved_.find(key);
    if (saved == saved_.end() || saved->second.is_restored || !IsMissing(key)) return;
    AddNote("the API server does not serve objects whose definition is missing: " +
            mvcc::PrintableKey(key));
    forecast_.related.insert(key);
  }

  void CheckVolume(const Claim& claim) {
    const auto saved = saved_.find(claim.volume);
    if (saved != saved_.end() && saved->second.is_restored) return;
    const std::optional<std::string> live = live_.Read(claim.volume);
    const std::string lost = "the claim " + mvcc::PrintableKey(claim.key) +
                             " will be Lost, because its volume " +
                             mvcc::PrintableKey(claim.volume);
    if (live) {
      const std::string holder = TextAt(DecodeOrNull(*live), "spec.claimRef.uid");
      if (kubernetes::IsBeingDeleted(*live)) return AddNote(lost + " is being deleted");
      if (!holder.empty() && holder != claim.uid) AddNote(lost + " belongs to another claim now");
    } else if (!live_.doubt().empty()) {
      return;
    } else if (saved == saved_.end()) {
      AddNote(lost + " is missing, also in the backup");
    } else if (saved->second.is_deleted_with_claim) {
      AddNote(lost +
              " is missing. Its reclaim policy was Delete, so its storage is probably gone; if the "
              "storage exists, restore the key of the volume as well");
    } else {
      AddNote(lost + " is missing");
      forecast_.related.insert(claim.volume);
    }
  }

  void CheckOwned() {
    std::vector<std::string> missing;
    std::set<std::string> seen;
    while (!uids_.empty()) {
      const auto [begin, end] = owned_.equal_range(uids_.back());
      uids_.pop_back();
      for (auto each = begin; each != end; ++each) {
        const Owned& owned = each->second;
        if (!seen.insert(owned.key).second || !IsMissing(owned.key)) continue;
        missing.push_back(mvcc::PrintableKey(owned.key));
        forecast_.related.insert(owned.key);
        uids_.push_back(owned.uid);
      }
    }
    if (missing.empty()) return;
    AddNote("the selected objects have owned " + Count(missing.size(), "missing object") + ": " +
            ListNames(missing));
  }

  const CompareContext& context_;
  LivingObjects live_;
  Forecast& forecast_;
  std::map<std::string, Saved> saved_;       // the snapshot's CRDs and volumes
  std::multimap<std::string, Owned> owned_;  // the objects outside of the plan, by their owners
  // The UIDs, CRDs and PVCs that were collected from the restored objects.
  std::vector<std::string> uids_;
  std::set<std::string> definitions_;
  std::vector<Claim> claims_;
  std::size_t unreadable_ = 0;
};

}  // namespace

Status LookBeyondSelection(const Past& past, const std::vector<Difference>& differences,
                           const CompareContext& context, Forecast& forecast) {
  RelatedKeyFinder finder(context, forecast);
  WARDEN_RETURN_IF_ERROR(ForEachObject(past, differences, context.env.stop,
                                       [&](const mvcc::Record& record, const Difference* own) {
                                         finder.Note(record, own != nullptr);
                                       }));
  finder.Finish();
  return {};
}

}  // namespace warden::keys
