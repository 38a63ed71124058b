// Writes JSON as YAML that kubectl reads back unchanged. The emitter of yaml-cpp cannot do this: it
// leaves strings such as "on" and "010" without quotes, and its blocks change the last line break.
#pragma once

#include <string>

#include "exporter/base/json.h"

namespace warden::kubernetes {

// The layout matches kubectl's: sorted keys, and blocks for multi-line strings.
std::string FormatYaml(const ParsedJson& document);

}  // namespace warden::kubernetes
