// Protects live data during a key restore or its undo. No write may release or delete a live
// volume, make Kubernetes delete a live object, or reset the status of finished work.
//
// For example, a PVC was deleted, and its StatefulSet created a new one with a new volume.
// Restoring the old PVC over it would release the new volume, and a Delete reclaim policy would
// destroy its data. The write is refused, with steps that keep both volumes.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/keys/living.h"
#include "exporter/keys/losses.h"
#include "exporter/kubernetes/resource.h"

namespace warden::keys {

// Returns the kubectl command that lets a volume bind to a new PVC with its previous claim's name.
std::string FormatRelease(const std::string& volume);
// Returns the kubectl command that sets a volume's reclaim policy to Retain.
std::string FormatRetain(const std::string& volume);

// Returns the name of the live volume that is bound to or reserved for a live PVC, or an empty
// string. `claim` is the PVC's decrypted value.
std::string FindLiveVolume(const kubernetes::ObjectKey& key, std::string_view claim,
                           LivingObjects& live);

// Explains how to get the `old` PVC back, without losing a volume, after `claim` took its name.
Remedy AdviseOnNewClaim(const kubernetes::ObjectKey& key, std::string_view old,
                        std::string_view claim, LivingObjects& live);

// A planned write of the value `old` over the live value `now`. Both are decrypted if possible.
struct ObjectWrite {
  std::string key;
  std::string old;
  std::optional<std::string> now = {};  // nullopt: the key is missing
  bool is_other = false;                // the live object has a different UID
};

// Returns the writes that must be skipped. With `is_incident`, that includes volumes whose storage
// was probably deleted with them. Fails if the cluster cannot be read.
Result<std::vector<UnrestoredKey>> FindUnsafeWrites(const std::vector<ObjectWrite>& writes,
                                                    bool is_incident,
                                                    const CompareContext& context);

// Loads the old and live values of the differences that FindUnsafeWrites and FindConflicts check.
Result<std::vector<ObjectWrite>> ListGuardedWrites(const Past& past,
                                                   const std::vector<Difference>& differences,
                                                   const CompareContext& context);

}  // namespace warden::keys
