// Describes how a key restore affects the live objects that it overwrites, for the preview.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "exporter/keys/comparison.h"

namespace warden::keys {

// Returns a description by key, such as "reverts spec.replicas; pods may restart". Descriptions
// never contain values.
Result<std::map<std::string, std::string>> DescribeEffects(
    const Past& past, const std::vector<Difference>& differences, const CompareContext& context);

// Whether the live object was recreated under the same name. Compares UIDs, or creation revisions
// if a value cannot be parsed. Pass decrypted values where possible.
bool IsOtherObject(const Difference& difference, std::string_view old, std::string_view live);

}  // namespace warden::keys
