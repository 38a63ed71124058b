// Reads a time as people type it. Pure.
#pragma once

#include <string>
#include <string_view>

#include "exporter/base/clock.h"
#include "exporter/base/result.h"
#include "exporter/config/time_zone.h"

namespace warden::config {

// Accepts "now", "10m ago", "2 hours ago", "now-10m", Unix seconds or milliseconds, the forms of
// pasted_time.h, and a date, a time of day or both. "today" and "yesterday" can stand for the date.
// "Z", "UTC", "+01:00", "+0100" or "+01" can follow; without them, the time is in `zone`.
// kInvalidArgument: the text is not a time. kFailedPrecondition: the time is ambiguous.
Result<WallTime> ParseTypedTime(std::string_view text, WallTime now, const TimeZone& zone);

// "2026-12-24 10:15:00 +01:00"
std::string FormatInZone(WallTime time, const TimeZone& zone);

}  // namespace warden::config
