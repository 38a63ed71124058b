// Times as HTTP spells them: "Fri, 18 Dec 2026 14:55:03 GMT" (RFC 9110, section 5.6.7). Pure.
#pragma once

#include <string>
#include <string_view>

#include "exporter/base/clock.h"
#include "exporter/base/result.h"

namespace warden {

std::string FormatDate(WallTime time);
// kInvalidArgument for anything else, the obsolete spellings included.
Result<WallTime> ParseDate(std::string_view text);

}  // namespace warden
