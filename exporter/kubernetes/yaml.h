// Writes JSON as YAML that kubectl reads back unchanged. The emitter of yaml-cpp cannot do this: it
// leaves texts such as "on" and "010" without quotes, and its blocks change the last line break.
#pragma once

#include <string>

#include "exporter/base/json.h"

namespace warden::kubernetes {

// The layout is that of kubectl: sorted keys, and blocks for texts of several lines.
std::string FormatYaml(const ParsedJson& document);

}  // namespace warden::kubernetes
