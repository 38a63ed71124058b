// Finds the id of a backup by a part of it, as git finds a commit. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/result.h"

namespace warden::backup {

// Whether the text can be the beginning of an id or of its random end, and is not a whole id. A
// part has at least four characters.
bool IsIdPart(std::string_view text);

// Returns the only id that `name` is a part of. Returns `name` if it is no part or matches no id.
// kInvalidArgument lists the ids if it matches several.
Result<std::string> CompleteId(const std::string& name, const std::vector<std::string>& ids);

}  // namespace warden::backup
