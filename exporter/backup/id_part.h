// Resolves an abbreviated backup ID, as git resolves an abbreviated commit hash. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/result.h"

namespace warden::backup {

// Whether the text could be a prefix of an ID or of its random suffix. An abbreviation has at least
// four characters, and is not a complete ID.
bool IsIdPart(std::string_view text);

// Returns the one ID that `name` abbreviates, or `name` itself if it is not an abbreviation or
// matches nothing. If it is ambiguous, returns kInvalidArgument with the matching IDs.
Result<std::string> CompleteId(const std::string& name, const std::vector<std::string>& ids);

}  // namespace warden::backup
