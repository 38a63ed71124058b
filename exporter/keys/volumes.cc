#include "exporter/keys/volumes.h"

#include <map>
#include <set>
#include <utility>

#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/keys/effects.h"
#include "exporter/kubernetes/decode.h"
#include "exporter/kubernetes/object.h"

namespace warden::keys {
namespace {

using kubernetes::Object;
using kubernetes::ObjectKey;

constexpr const char* kGiveKeys = "give the API server's file with --encryption-config";

std::string ReadField(std::string_view value, std::string_view path) {
  const Result<kubernetes::Decoded> decoded = kubernetes::Decode(value);
  return decoded.ok() ? kubernetes::TextAt(decoded->json, path) : "";
}

bool IsDeletedWithClaim(std::string_view volume) {
  return ReadField(volume, "spec.persistentVolumeReclaimPolicy") == "Delete";
}

class VolumeGuard {
 public:
  VolumeGuard(bool is_incident, const CompareTools& tools)
      : is_incident_(is_incident), tools_(tools), living_(tools) {}

  void Note(const mvcc::Record& record, const Difference& difference) {
    const auto key = kubernetes::ParseKey(difference.key);
    if (!key) return;
    std::string buffer;
    const std::string_view old = tools_.encryption.Open(record.key, record.value, buffer);
    const auto now = difference.is_missing() ? std::nullopt : living_.Read(difference.key);
    if (now && kubernetes::IsBeingDeleted(old) && !kubernetes::IsBeingDeleted(*now)) {
      return Refuse(difference.key, "the old value would delete the living object",
                    "use --before-deletion, or an earlier state");
    }
    const bool is_other = now && IsOtherObject(difference, old, *now);
    if (key->is_claim() && is_other && !MayReplaceClaim(difference.key, *key, old, *now)) return;
    if (key->is_claim()) restored_claims_.insert(difference.key);
    if (key->IsIn(kubernetes::kVolumes)) volumes_.push_back({&difference, std::string(old), now});
    if (!is_other) return;
    displaced_[difference.key] = difference.key;
    displaced_[kubernetes::ParseObject(*now).value_or(Object()).uid] = difference.key;
    if (!key->is_data()) claim_folders_[ClaimFolderFor(*key)] = difference.key;
  }

  Result<std::vector<Loss>> Finish() {
    displaced_.erase("");
    for (const auto& [folder, example] : claim_folders_) CheckOwnedClaims(folder, example);
    for (const Volume& each : volumes_) CheckVolume(each);
    WARDEN_RETURN_IF_ERROR(living_.status());
    return std::move(losses_);
  }

 private:
  struct Volume {
    const Difference* difference = nullptr;
    std::string old;
    std::optional<std::string> now;
  };

  void Refuse(const std::string& key, std::string reason, std::string remedy) {
    losses_.push_back({.key = key, .reason = std::move(reason), .remedy = std::move(remedy)});
  }

  static std::string ClaimFolderFor(const ObjectKey& owner) {
    const std::string space(owner.name_space);
    return owner.KeyOf(kubernetes::kClaims, space.empty() ? "" : space + "/");
  }

  bool MayReplaceClaim(const std::string& name, const ObjectKey& key, std::string_view old,
                       std::string_view now) {
    if (!kubernetes::ParseObject(now)) {
      Refuse(name, "the living claim is encrypted, so its volume is unknown", kGiveKeys);
      return false;
    }
    const std::string volume = FindLivingVolume(key, now, living_);
    if (volume.empty()) return true;
    Refuse(name, "the old claim would release the living volume " + ToSingleLine(volume),
           AdviseOnNewClaim(key, old, now, living_));
    return false;
  }

  // Returns the key of the displaced object that owns this object, directly or through others.
  std::string FindDisplacedOwner(const ObjectKey& key, const Object& object, int depth) {
    constexpr int kChainMax = 8;
    for (const kubernetes::Owner& owner : object.owners) {
      if (displaced_.contains(owner.uid)) return displaced_[owner.uid];
      for (const std::string& name : owner.KeysFor(key)) {
        if (displaced_.contains(name)) return name;
        const auto above = kubernetes::ParseObject(living_.Read(name).value_or(""));
        const auto above_key = kubernetes::ParseKey(name);
        if (!above || !above_key || depth == kChainMax) continue;
        std::string found = FindDisplacedOwner(*above_key, *above, depth + 1);
        if (!found.empty()) return found;
      }
    }
    return "";
  }

  // The garbage collector deletes the claims of an object that gets its old uid back.
  void CheckOwnedClaims(const std::string& folder, const std::string& example) {
    living_.ForEach(folder, [&](const etcd::KeyEntry& entry) {
      std::string buffer;
      const std::string_view value = tools_.encryption.Open(entry.key, entry.value, buffer);
      const auto key = kubernetes::ParseKey(entry.key);
      const auto claim = kubernetes::ParseObject(value);
      if (!key || !claim) {
        Refuse(example, "the newer object may own a claim that is encrypted", kGiveKeys);
        return false;
      }
      const std::string owner = FindDisplacedOwner(*key, *claim, 0);
      const std::string volume = owner.empty() ? "" : FindLivingVolume(*key, value, living_);
      if (volume.empty()) return true;
      Refuse(owner,
             "Kubernetes would delete the claim " + ToSingleLine(key->name) +
                 " with the newer object, and release the living volume " + ToSingleLine(volume),
             "keep the newer object, take the old content from `keys show --clean`, and write it "
             "with kubectl");
      return true;
    });
  }

  void CheckVolume(const Volume& volume) {
    const std::string& name = volume.difference->key;
    const std::string holder = ReadField(volume.old, "spec.claimRef.uid");
    if (volume.now) {
      if (!kubernetes::ParseObject(*volume.now) || !kubernetes::ParseObject(volume.old)) {
        return Refuse(name, "the volume is encrypted, so its claim is unknown", kGiveKeys);
      }
      const std::string living_holder = ReadField(*volume.now, "spec.claimRef.uid");
      if (!living_holder.empty() && living_holder != holder) {
        return Refuse(name, "the living volume belongs to another claim now",
                      "keep the volume as it is");
      }
      if (IsDeletedWithClaim(volume.old) && !IsDeletedWithClaim(*volume.now)) {
        return Refuse(name,
                      "the living volume is retained, and the old value has the policy Delete",
                      "keep the volume as it is");
      }
    }
    const auto key = kubernetes::ParseKey(name);
    if (!key || holder.empty() || !IsDeletedWithClaim(volume.old)) return;
    const std::string claim =
        key->KeyOf(kubernetes::kClaims, ReadField(volume.old, "spec.claimRef.namespace") + "/" +
                                            ReadField(volume.old, "spec.claimRef.name"));
    const auto living = kubernetes::ParseObject(living_.Read(claim).value_or(""));
    const bool has_living_claim = living && living->uid == holder;
    if (is_incident_ && !volume.now && !has_living_claim) {
      losses_.push_back({name,
                         "the reclaim policy was Delete, so the storage is probably gone; if it "
                         "exists, restore this key with --at-revision",
                         false});
    } else if (!has_living_claim && !restored_claims_.contains(claim)) {
      Refuse(name, "the volume has the policy Delete and no claim, so its storage would be deleted",
             "restore " + mvcc::PrintableKey(claim) + " together with it");
    }
  }

  const bool is_incident_;
  const CompareTools& tools_;
  LivingObjects living_;
  std::vector<Loss> losses_;
  std::vector<Volume> volumes_;
  std::set<std::string> restored_claims_;
  // The keys of the living objects that other objects would replace, by their keys and their uids.
  std::map<std::string, std::string> displaced_;
  std::map<std::string, std::string> claim_folders_;  // each with one of the displaced objects
};

}  // namespace

std::string FindLivingVolume(const ObjectKey& key, std::string_view claim, LivingObjects& living) {
  std::string volume = ReadField(claim, "spec.volumeName");
  if (!volume.empty()) return living.Read(key.KeyOf(kubernetes::kVolumes, volume)) ? volume : "";
  const std::string uid = kubernetes::ParseObject(claim).value_or(Object()).uid;
  const std::string folder = key.KeyOf(kubernetes::kVolumes, "");
  living.ForEach(folder, [&](const etcd::KeyEntry& entry) {
    if (ReadField(entry.value, "spec.claimRef.uid") == uid)
      volume = entry.key.substr(folder.size());
    return volume.empty();
  });
  return volume;
}

std::string AdviseOnNewClaim(const ObjectKey& key, std::string_view old, std::string_view claim,
                             LivingObjects& living) {
  if (!kubernetes::ParseObject(old) || !kubernetes::ParseObject(claim)) return kGiveKeys;
  const std::string old_volume = ReadField(old, "spec.volumeName");
  if (old_volume.empty() || !living.Read(key.KeyOf(kubernetes::kVolumes, old_volume))) {
    return "the old claim has no volume any longer, so keep the new claim, and fill its volume "
           "from a backup of the storage";
  }
  const auto retain = [](const std::string& volume) {
    return "`kubectl patch pv " + ShellWord(ToSingleLine(volume)) +
           R"( -p '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}'`)";
  };
  const std::string new_volume = FindLivingVolume(key, claim, living);
  return std::string("to keep both volumes and use the old volume: ") +
         (new_volume.empty() ? "" : "run " + retain(new_volume) + ", then ") +
         "pause the tool that creates the claim, scale its workload to zero, run `kubectl delete "
         "pvc " +
         ShellWord(ToSingleLine(key.name)) + " -n " + ShellWord(ToSingleLine(key.name_space)) +
         "`, and restore the incident again with --incident";
}

Result<std::vector<Loss>> GuardVolumes(const Past& past, const std::vector<Difference>& differences,
                                       bool is_incident, const CompareTools& tools) {
  VolumeGuard guard(is_incident, tools);
  WARDEN_RETURN_IF_ERROR(ForEachObject(past, differences, tools.stop,
                                       [&](const mvcc::Record& record, const Difference* own) {
                                         if (own != nullptr) guard.Note(record, *own);
                                       }));
  return guard.Finish();
}

}  // namespace warden::keys
