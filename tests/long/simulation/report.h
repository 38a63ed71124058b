// What happened in one simulated year: counts, broken rules and, on request, a trace.
#pragma once

#include <array>
#include <iostream>
#include <map>
#include <string>
#include <string_view>

#include "exporter/base/log.h"
#include "exporter/base/text.h"

namespace warden::simulation {

// Every run of several seeds must see each of these, or its checks would pass vacuously.
inline constexpr auto kRequiredCounts = std::to_array<std::string_view>({
    "backup: refused",
    "backup: taken",
    "check: a daily cleanup is learned",
    "check: bounds",
    "check: expired leases are no mass deletion",
    "check: point-in-time recovery",
    "check: the last good backup before a corruption",
    "check: the protected archive survives a cut",
    "check: uploads below the floor",
    "config: without the disk settings",
    "event: CORRUPT alarm",
    "event: a recovery needs space",
    "event: another program fills the disk",
    "event: another program grows slowly",
    "event: bucket outage",
    "event: clock step",
    "event: crash",
    "event: flapping alert",
    "event: growth",
    "event: hash mismatch",
    "event: incompressible data",
    "event: mass deletion",
    "event: mass deletion that only the backups show",
    "event: pin",
    "event: power cut",
    "event: restart loop",
    "event: restore",
    "event: restore plan",
    "event: the file system keeps snapshots",
    "event: the key is lost",
    "event: truncated copy",
    "event: wipe",
    "event: write storm",
    "room: archive shortened",
    "room: backup compressed",
    "room: backup offloaded",
    "room: backup thinned out",
    "room: copy replaced for the new key",
    "room: expired backup deleted",
    "room: none, because a command uses it",
    "room: none, because deleting frees nothing",
    "room: none, because it would not help",
    "room: none, because uploads wait",
    "room: quarantined snapshot deleted",
    "room: scratch file removed",
});

inline constexpr auto kRequiredReplicaCounts = std::to_array<std::string_view>({
    "replicas: a copy was displaced by another host's",
    "replicas: a host was off for over a week",
    "replicas: a host was replaced",
    "replicas: a retired host's copy expired",
    "room: backup offloaded",
});

class Report final : public Logger {
 public:
  Report(const Clock& clock, bool is_traced) : clock_(clock), is_traced_(is_traced) {}

  void Log(LogLevel level, std::string_view message,
           std::initializer_list<LogField> fields) override {
    if (!is_traced_) return;
    std::cout << FormatLogLine(LogFormat::kLogfmt, FormatTime(clock_.Now()), level, message, fields)
              << "\n";
  }
  void Count(const std::string& what, const std::string& detail = "") {
    ++counts[what];
    Log(LogLevel::kDebug, what, {{"detail", detail}});
  }
  // Keeps the first violation of each rule, because later ones usually follow from it.
  void Require(bool holds, std::string_view rule, const std::string& detail) {
    if (holds) return;
    violations.try_emplace(std::string(rule), FormatTime(clock_.Now()) + " " + detail);
    Log(LogLevel::kError, "VIOLATION", {{"rule", rule}, {"detail", detail}});
  }

  std::map<std::string, int> counts;
  std::map<std::string, std::string> violations;

 private:
  const Clock& clock_;
  const bool is_traced_;
};

}  // namespace warden::simulation
