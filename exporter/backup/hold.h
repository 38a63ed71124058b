// A pin on a backup.
#pragma once

#include <optional>
#include <string>

#include "exporter/base/clock.h"
#include "exporter/base/record.h"

namespace warden::backup {

// Values of Hold::by. They are stored, so they cannot change.
inline constexpr const char* kArchiveHold = "archive";
inline constexpr const char* kAlertHoldPrefix = "alert ";

// Keeps a backup from retention. One without an end lasts until somebody takes it off.
struct Hold {
  std::string by;  // "manual", or what asked for it, as "alert etcdNoLeader"
  WallTime since{};
  std::optional<WallTime> until;
  std::string reason;

  bool IsActive(WallTime now) const { return !until || now < *until; }
  void ListFields(RecordFields& fields);
  friend bool operator==(const Hold&, const Hold&) = default;
};

}  // namespace warden::backup
