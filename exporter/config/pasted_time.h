// Turns the times that other programs print into the form that typed_time.h reads. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "exporter/base/clock.h"

namespace warden::config {

// Accepts the lowercased formats of `date`, journalctl, systemctl, `kubectl describe`, Go and
// Python logs, and backup IDs. Returns "2026-12-24 10:15:00.5", followed by the zone if the text
// has one. Without a year, picks the latest such date that is not after tomorrow. Returns nullopt
// for any other format.
std::optional<std::string> RewritePastedTime(std::string_view text, WallTime now);

}  // namespace warden::config
