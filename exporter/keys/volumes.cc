#include "exporter/keys/volumes.h"

#include <fmt/core.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "exporter/base/number.h"
#include "exporter/base/shell_word.h"
#include "exporter/base/text.h"
#include "exporter/keys/conflicts.h"
#include "exporter/keys/effects.h"
#include "exporter/kubernetes/decode.h"
#include "exporter/kubernetes/exclusive.h"
#include "exporter/kubernetes/object.h"
#include "exporter/kubernetes/present.h"

namespace warden::keys {
namespace {

using kubernetes::Object;
using kubernetes::ObjectKey;

constexpr const char* kPassEncryptionConfig =
    "specify the API server's file with --encryption-config";

std::string ReadField(std::string_view value, std::string_view path) {
  const Result<kubernetes::Decoded> decoded = kubernetes::Decode(value);
  return decoded.ok() ? kubernetes::TextAt(decoded->json, path) : "";
}

bool IsDeletedWithClaim(std::string_view volume) {
  return ReadField(volume, "spec.persistentVolumeReclaimPolicy") == "Delete";
}

// Returns the UID of another PVC that is now bound to this PVC's volume, or an empty string.
std::string FindOtherHolder(const ObjectKey& key, std::string_view claim, LivingObjects& live) {
  const std::string name = ReadField(claim, "spec.volumeName");
  if (name.empty()) return "";
  const std::string volume = live.Read(key.KeyOf(kubernetes::kVolumes, name)).value_or("");
  const std::string holder = ReadField(volume, "spec.claimRef.uid");
  return holder == ReadField(claim, "metadata.uid") ? "" : holder;
}

std::string FormatVolumePatch(const std::string& volume, const std::string& spec) {
  return "`kubectl patch pv " + ShellWord(ToSingleLine(volume)) + R"( -p '{"spec":)" + spec + "}'`";
}

// If all owners were replaced, the garbage collector would delete the PVC immediately.
bool HasLostItsOwners(const ObjectKey& key, const Object& claim, LivingObjects& live) {
  const auto is_replaced = [&](const kubernetes::Owner& owner) {
    return std::ranges::any_of(owner.KeysFor(key), [&](const std::string& name) {
      const auto found = kubernetes::ParseObject(live.Read(name).value_or(""));
      return found && found->uid != owner.uid;
    });
  };
  return !claim.owners.empty() && std::ranges::all_of(claim.owners, is_replaced);
}

bool DeletesClaimsOnScaleDown(std::string_view old, std::string_view now) {
  const auto replicas = [](std::string_view set) {
    return ParseNumber<int>(ReadField(set, "spec.replicas")).value_or(1);
  };
  return ReadField(old, "spec.persistentVolumeClaimRetentionPolicy.whenScaled") == "Delete" &&
         (replicas(old) < replicas(now) ||
          ReadField(now, "spec.persistentVolumeClaimRetentionPolicy.whenScaled") != "Delete");
}

// Only the status of a Job or CronJob records what has already run.
bool HasRunSince(const ObjectKey& key, std::string_view old, std::string_view now) {
  const char* field = key.Is("jobs") ? "status.succeeded" : "status.lastScheduleTime";
  return (key.Is("jobs") || key.Is("cronjobs")) && ReadField(old, field) != ReadField(now, field);
}

class VolumeGuard {
 public:
  VolumeGuard(bool is_incident, const CompareContext& context)
      : is_incident_(is_incident), live_(context) {}

  Result<std::vector<UnrestoredKey>> Run(const std::vector<ObjectWrite>& writes) {
    for (const ObjectWrite& each : writes) Note(each);
    CheckDependents();
    for (const ObjectWrite* each : volumes_) CheckVolume(*each);
    WARDEN_RETURN_IF_ERROR(live_.status());
    return std::move(losses_);
  }

 private:
  void Note(const ObjectWrite& write) {
    const auto key = kubernetes::ParseKey(write.key);
    if (!key) return;
    const std::string_view now = write.now ? *write.now : std::string_view();
    if (write.now && kubernetes::IsBeingDeleted(write.old) && !kubernetes::IsBeingDeleted(now)) {
      return Refuse(write.key, "the old value would delete the live object",
                    "use --before-deletion or an earlier state; to delete the object, use kubectl");
    }
    if (key->is_claim() && write.is_other && !MayReplaceClaim(write.key, *key, write.old, now))
      return;
    if (key->is_claim() && (!write.now || write.is_other) &&
        !FindOtherHolder(*key, write.old, live_).empty()) {
      return Refuse(
          write.key,
          "the volume has since been bound to another claim, so the old claim would be Lost",
          "if no claim uses the volume, run " +
              FormatRelease(ReadField(write.old, "spec.volumeName")) + ", and restore again");
    }
    if (write.now && key->Is("statefulsets") && DeletesClaimsOnScaleDown(write.old, now)) {
      return Refuse(
          write.key, "the old value lets Kubernetes delete the claims of scaled-down replicas",
          "set persistentVolumeClaimRetentionPolicy.whenScaled to Retain, and change the object "
          "with kubectl");
    }
    if (write.now && HasRunSince(*key, write.old, now)) {
      return Refuse(write.key,
                    "the old value has the old status, so finished work would start again",
                    "take the old content from `keys show --clean`, and write it with kubectl");
    }
    if (write.is_other && key->Is("serviceaccounts") && kubernetes::ReadContent(now) &&
        kubernetes::ReadContent(now) == kubernetes::ReadContent(write.old)) {
      losses_.push_back({write.key,
                         "the newer account has the same content, and its tokens need its uid",
                         false});
      return;
    }
    if (key->is_claim()) restored_claims_.insert(write.key);
    if (key->IsIn(kubernetes::kVolumes)) volumes_.push_back(&write);
    if (write.is_other) displaced_[write.key] = &write;
  }

  void Refuse(const std::string& key, std::string reason, Remedy remedy) {
    losses_.push_back({.key = key, .reason = std::move(reason), .remedy = std::move(remedy)});
  }

  bool MayReplaceClaim(const std::string& name, const ObjectKey& key, std::string_view old,
                       std::string_view now) {
    if (!kubernetes::ParseObject(now)) {
      Refuse(name, "the live claim is encrypted, so its volume is unknown", kPassEncryptionConfig);
      return false;
    }
    const std::string volume = FindLiveVolume(key, now, live_);
    if (volume.empty()) return true;
    Refuse(name, "the old claim would release the live volume " + ToSingleLine(volume),
           AdviseOnNewClaim(key, old, now, live_));
    return false;
  }

  // Restoring an object's old UID orphans the dependents of the newer object. The garbage collector
  // deletes them, though possibly only after its next restart.
  void CheckDependents() {
    std::map<std::string, const ObjectWrite*> owners;  // by their uids, or else by their keys
    std::vector<ObjectKey> keys;
    for (const auto& [name, write] : displaced_) {
      const auto object = kubernetes::ParseObject(write->now.value_or(""));
      owners[object ? object->uid : name] = write;
      keys.push_back(kubernetes::ParseKey(name).value_or(ObjectKey()));
    }
    live_.ForEachNear(
        keys, [&](const ObjectKey& key, const etcd::KeyEntry& entry, std::string_view value) {
          const std::string& name = entry.key;
          if (displaced_.contains(name)) return;
          const auto object = kubernetes::ParseObject(value);
          if (!kubernetes::EncryptionMark(value).empty()) RefuseUnseenOwners(key, keys);
          if (!object) return;
          for (const kubernetes::Owner& owner : object->owners) {
            std::vector<std::string> names = owner.KeysFor(key);
            names.push_back(owner.uid);
            for (const std::string& each : names) {
              if (const auto own = owners.extract(each)) RefuseOwner(*own.mapped(), name);
            }
          }
        });
  }

  void RefuseOwner(const ObjectWrite& owner, const std::string& dependent) {
    if (const auto moved = CheckRecreatedService(owner, live_.context())) {
      return losses_.push_back(*moved);
    }
    const auto content = kubernetes::ReadContent(owner.old);
    losses_.push_back(
        {.key = owner.key,
         .reason =
             "a newer object has this name, and Kubernetes would delete what it owns, such as " +
             mvcc::PrintableKey(dependent),
         .is_failure = !content || content != kubernetes::ReadContent(owner.now.value_or("")),
         .remedy = "keep the newer object, take the old content from `keys show --clean`, and "
                   "write it with kubectl"});
  }

  // An encrypted object has unknown owners, so any replaced object nearby may be one. Secrets and
  // ConfigMaps rarely own anything, so they are refused only near an encrypted PVC or Namespace.
  void RefuseUnseenOwners(const ObjectKey& encrypted, const std::vector<ObjectKey>& keys) {
    for (const ObjectKey& key : keys) {
      const bool is_near = key.name_space.empty() || key.name_space == encrypted.name_space;
      const bool matters = !key.is_data() || encrypted.is_claim() || encrypted.is_namespace();
      const std::string name(key.folder.data(), key.name.data() + key.name.size());
      if (is_near && matters && !key.is_namespace() && unseen_.insert(name).second) {
        Refuse(name, "a newer object has this name, and may own objects that are encrypted",
               kPassEncryptionConfig);
      }
    }
  }

  void CheckVolume(const ObjectWrite& volume) {
    const std::string& name = volume.key;
    const std::string holder = ReadField(volume.old, "spec.claimRef.uid");
    if (volume.now) {
      if (!kubernetes::ParseObject(*volume.now) || !kubernetes::ParseObject(volume.old)) {
        return Refuse(name, "the volume is encrypted, so its claim is unknown",
                      kPassEncryptionConfig);
      }
      const std::string live_holder = ReadField(*volume.now, "spec.claimRef.uid");
      if (!live_holder.empty() && live_holder != holder) {
        return Refuse(name, "the live volume belongs to another claim now",
                      "keep the volume as it is");
      }
      if (IsDeletedWithClaim(volume.old) && !IsDeletedWithClaim(*volume.now)) {
        return Refuse(name, "the live volume is retained, and the old value has the Delete policy",
                      "keep the volume as it is");
      }
    }
    const auto key = kubernetes::ParseKey(name);
    if (!key || holder.empty() || !IsDeletedWithClaim(volume.old)) return;
    const std::string claim =
        key->KeyOf(kubernetes::kClaims, ReadField(volume.old, "spec.claimRef.namespace") + "/" +
                                            ReadField(volume.old, "spec.claimRef.name"));
    const auto live = kubernetes::ParseObject(live_.Read(claim).value_or(""));
    const bool has_live_claim = live && live->uid == holder;
    if (is_incident_ && !volume.now && !has_live_claim) {
      losses_.push_back({name,
                         "the reclaim policy was Delete, so the storage is probably gone; if it "
                         "exists, restore this key with --at-revision",
                         false});
    } else if (!has_live_claim && !restored_claims_.contains(claim)) {
      Refuse(name, "the volume has the Delete policy and no claim, so its storage would be deleted",
             "restore " + mvcc::PrintableKey(claim) + " together with it");
    }
  }

  const bool is_incident_;
  LivingObjects live_;
  std::vector<UnrestoredKey> losses_;
  std::vector<const ObjectWrite*> volumes_;
  std::set<std::string> restored_claims_;
  std::map<std::string, const ObjectWrite*> displaced_;
  std::set<std::string> unseen_;  // keys that were refused because of an encrypted object
};

}  // namespace

std::string FormatRelease(const std::string& volume) {
  return FormatVolumePatch(volume, R"({"claimRef":{"uid":null,"resourceVersion":null}})");
}

std::string FormatRetain(const std::string& volume) {
  return FormatVolumePatch(volume, R"({"persistentVolumeReclaimPolicy":"Retain"})");
}

std::string FindLiveVolume(const ObjectKey& key, std::string_view claim, LivingObjects& live) {
  std::string volume = ReadField(claim, "spec.volumeName");
  if (!volume.empty()) {
    const bool exists = live.Read(key.KeyOf(kubernetes::kVolumes, volume)).has_value();
    return exists && FindOtherHolder(key, claim, live).empty() ? volume : "";
  }
  const std::string uid = kubernetes::ParseObject(claim).value_or(Object()).uid;
  const std::string folder = key.KeyOf(kubernetes::kVolumes, "");
  live.ForEach(folder, [&](const etcd::KeyEntry& entry) {
    if (ReadField(entry.value, "spec.claimRef.uid") == uid)
      volume = entry.key.substr(folder.size());
    return volume.empty();
  });
  return volume;
}

Remedy AdviseOnNewClaim(const ObjectKey& key, std::string_view old, std::string_view claim,
                        LivingObjects& live) {
  if (!kubernetes::ParseObject(old) || !kubernetes::ParseObject(claim))
    return kPassEncryptionConfig;
  const std::string old_volume = ReadField(old, "spec.volumeName");
  const std::string new_volume = FindLiveVolume(key, claim, live);
  const auto kept =
      old_volume.empty() ? std::nullopt : live.Read(key.KeyOf(kubernetes::kVolumes, old_volume));
  if (!kept) {
    return "the volume of the old claim is missing; if this command restores it, run the command "
           "again for the next steps, and otherwise keep the new claim and fill its volume from a "
           "backup of the storage";
  }
  if (old_volume == new_volume) return "the new claim already has the old volume, so keep it";
  if (!FindOtherHolder(key, old, live).empty())
    return "the old volume has since been bound to another claim, so keep the new claim";
  std::vector<std::string> steps;
  if (IsDeletedWithClaim(*kept))
    steps.push_back("run " + FormatRetain(old_volume) + " immediately");
  if (!new_volume.empty()) steps.push_back("run " + FormatRetain(new_volume));
  steps.emplace_back("pause the tool that creates the claim");
  steps.emplace_back("scale its workload to zero");
  steps.push_back("run `kubectl delete pvc " + ShellWord(ToSingleLine(key.name)) + " -n " +
                  ShellWord(ToSingleLine(key.name_space)) + "`");
  // Restoring the whole incident again would fail on the workload that was just scaled down.
  const std::string name =
      key.KeyOf(kubernetes::kClaims, fmt::format("{}/{}", key.name_space, key.name));
  Remedy rebind(", run ", live.context().Suggest("keys restore", name, {"--apply"}));
  if (HasLostItsOwners(key, kubernetes::ParseObject(old).value_or(Object()), live)) {
    rebind = ", run " + FormatRelease(old_volume) + " so that the next claim gets this volume";
  }
  return Remedy("to keep both volumes and use the old volume: " + Join(steps, ", "))
      .Then(rebind)
      .Then(", and then scale up and resume the tool");
}

Result<std::vector<UnrestoredKey>> FindUnsafeWrites(const std::vector<ObjectWrite>& writes,
                                                    bool is_incident,
                                                    const CompareContext& context) {
  return VolumeGuard(is_incident, context).Run(writes);
}

Result<std::vector<ObjectWrite>> ListGuardedWrites(const Past& past,
                                                   const std::vector<Difference>& differences,
                                                   const CompareContext& context) {
  std::vector<ObjectWrite> writes;
  LivingObjects live(context);
  const auto add = [&](const mvcc::Record& record, const Difference* own) {
    const auto key = kubernetes::ParseKey(record.key);
    if (!key) return;
    if (own->is_missing() && !key->is_claim() && !kubernetes::HasExclusiveResources(*key)) return;
    std::string buffer;
    ObjectWrite write{own->key,
                      std::string(context.encryption.Open(record.key, record.value, buffer))};
    if (!own->is_missing()) write.now = live.Read(own->key);
    write.is_other = write.now && IsOtherObject(*own, write.old, *write.now);
    writes.push_back(std::move(write));
  };
  WARDEN_RETURN_IF_ERROR(ForEachChangedObject(past, differences, context.env.stop, add));
  WARDEN_RETURN_IF_ERROR(live.status());
  return writes;
}

}  // namespace warden::keys
