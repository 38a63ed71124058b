// How texts for people say times, and in which order they list names. Pure.
#pragma once

#include <string>
#include <string_view>

#include "exporter/base/clock.h"

namespace warden {

// "just now", "12 s ago", "5 min ago", "3 h ago", "12 days ago", "5 months ago"; of a time to come
// "in 5 min".
std::string Relative(WallTime time, WallTime now);
// The length of a span, roughly: "12 s", "5 min", "3 h", "12 days".
std::string Span(Nanoseconds span);
// How long some work took: "669 ms", "1.7 s", "2 min 5 s".
std::string Elapsed(Nanoseconds took);
// "2026-11-23 10:15:00 UTC", or "2026-11-23 10:15:00.042 UTC" between seconds. Like FormatTime,
// which suits tables better, it can be pasted into --at-time.
std::string Absolute(WallTime time);

// The order of names: runs of digits count as numbers, so that node-9 comes before node-10.
bool ComesBefore(std::string_view one, std::string_view other);

}  // namespace warden
