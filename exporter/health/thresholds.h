// When the facts of a cluster call for attention. The alerts have the same thresholds:
// tests/unit/health/thresholds_test.cc compares them with alerts/config.libsonnet.
#pragma once

#include <cstdint>

#include "exporter/base/clock.h"

namespace warden::health {

inline constexpr int kHashCheckIntervals = 3;
// Of clusters without an objective and without a schedule.
inline constexpr Seconds kBackupAgeMax{26 * 3600};
inline constexpr Seconds kBackupLate{600};
inline constexpr int kDrillIntervals = 2;
// The continuous archive lacks what is newer than this.
inline constexpr Seconds kArchiveBehind{5 * 60};
// A destination lacks so much of what the archive on this machine has.
inline constexpr Seconds kDestinationBehind{15 * 60};
// A mass deletion is reported for so long.
inline constexpr Seconds kMassDeletionReported{3600};
// Without a heartbeat from Alertmanager.
inline constexpr Seconds kHeartbeatMax{15 * 60};

}  // namespace warden::health
