// Turns the times that other programs print into the form that typed_time.h reads. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "exporter/base/clock.h"

namespace warden::config {

// Reads the small letters of `date`, journalctl, systemctl, `kubectl describe`, the logs of Go and
// Python, and the id of a backup. Returns "2026-12-24 10:15:00.5", with the zone behind it if the
// text has one. Without a year, the date is the last one that is not after tomorrow. nullopt: the
// text has none of these forms.
std::optional<std::string> RewritePastedTime(std::string_view text, WallTime now);

}  // namespace warden::config
