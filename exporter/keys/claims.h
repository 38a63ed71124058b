// Finds the locks and leader keys (mvcc/claims.h) that a key restore or its undo must not write.
// Their clients are running, and would act on the old value immediately.
#pragma once

#include <string>
#include <vector>

#include "exporter/keys/losses.h"

namespace warden::keys {

inline constexpr const char* kPatroniClaimReason =
    "Patroni selects the primary with this key, so an old value could cause a failover that loses "
    "transactions; Patroni maintains it, and `patronictl switchover` changes it safely";

// Fails if the snapshot or the cluster cannot be read.
Result<std::vector<UnrestoredKey>> FindClaimsToSkip(const Past& past,
                                                    const std::vector<Difference>& differences,
                                                    const CompareContext& context);

// Whether the key selects the primary of a Patroni scope that the live cluster has.
Result<bool> IsLivePatroniClaim(const std::string& key, const CompareContext& context);

}  // namespace warden::keys
