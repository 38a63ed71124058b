// Describes what the writes of a restore displace, and what Kubernetes does then.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "exporter/keys/comparison.h"

namespace warden::keys {

// Returns a sentence for each object that the cluster has, by its key. No sentence has a value.
Result<std::map<std::string, std::string>> DescribeEffects(
    const Past& past, const std::vector<Difference>& differences, const CompareContext& context);

// Whether the living object is another object than the old one. Both values are decrypted, if that
// is possible. Without their uids, the creation of the key decides.
bool IsOtherObject(const Difference& difference, std::string_view old, std::string_view living);

}  // namespace warden::keys
