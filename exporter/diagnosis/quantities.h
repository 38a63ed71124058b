// The quantities in a member's record: when each is unusual, and how it is described. Internal to
// this module.
#pragma once

#include <algorithm>
#include <array>
#include <string>

#include "exporter/diagnosis/context.h"

namespace warden::diagnosis {

// A value is unusual if it reaches its floor and this multiple of its peers' or of its usual level.
inline constexpr double kUnusualFactor = 3;

struct Quantity {
  const char* name;  // in the daemon's response to `status`
  Measure MemberRecord::*field;
  double floor;
  std::string (*format)(double);
  const char* text;  // {0} is the value, and {1} the busiest method
};

inline std::string FormatCores(double cores) {
  return FormatCount(cores * 100) + " %";
}

inline std::string FormatByteRate(double bytes_per_second) {
  return FormatSize(bytes_per_second) + "/s";
}

inline constexpr auto kQuantities = std::to_array<Quantity>({
    {"lag", &MemberRecord::lag, 100, FormatCount, "is {0} entries behind"},
    {"read", &MemberRecord::read_seconds, 0.25, FormatLatency, "takes {0} for a read"},
    {"round_trip", &MemberRecord::round_trip_seconds, 0.05, FormatLatency,
     "has peer round trips of {0}"},
    {"sync", &MemberRecord::sync_seconds, 0.05, FormatLatency, "takes {0} for a WAL fsync"},
    {"commit", &MemberRecord::commit_seconds, 0.1, FormatLatency, "takes {0} for a commit"},
    {"cpu", &MemberRecord::cpu_cores, 0.5, FormatCores, "uses {0} CPU"},
    {"memory", &MemberRecord::resident_bytes, 200e6, FormatSize, "uses {0} of memory"},
    {"watchers", &MemberRecord::watchers, 1000, FormatCount, "has {0} watchers"},
    {"events", &MemberRecord::events_per_second, 1000, FormatCount, "sends {0} watch events/s"},
    {"calls", &MemberRecord::calls_per_second, 50, FormatCount, "serves {0} {1} calls/s"},
    // Checking one password takes about 70 ms of CPU time.
    {"logins", &MemberRecord::logins_per_second, 1, FormatCount, "serves {0} Authenticate calls/s"},
    {"sent", &MemberRecord::sent_bytes_per_second, 1e6, FormatByteRate, "sends {0} to clients"},
});

inline double FloorOf(Measure MemberRecord::*field) {
  return std::ranges::find(kQuantities, field, &Quantity::field)->floor;
}

}  // namespace warden::diagnosis
