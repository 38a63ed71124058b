// The parts of findings, metrics and settings that a support bundle may contain. A new cause, label
// or text setting is left out until it is added to a list here. Pure.
#pragma once

#include <string>
#include <string_view>

#include "exporter/base/finding.h"
#include "exporter/base/json.h"
#include "exporter/config/yaml.h"

namespace warden::doctor {

Json FilterFinding(const Finding& finding);

// Keeps the series with a known name prefix and only known labels, and counts the others.
std::string FilterMetrics(std::string_view exposition);

// The configuration must be valid, because its keys are copied.
Json FilterConfig(const config::TreeNode& root);

}  // namespace warden::doctor
