// The limits of the diagnosis. Where an alert has the same limit,
// tests/unit/health/thresholds_test.cc compares the two.
#pragma once

#include <cstdint>

#include "exporter/base/clock.h"

namespace warden::diagnosis {

// A healthy member is a handful of raft entries behind.
inline constexpr std::uint64_t kLagEntries = 1'000;
// A member has other data if it is so many revisions behind, but fewer raft entries.
inline constexpr std::int64_t kDivergenceRevisions = 10'000;
inline constexpr std::uint64_t kDivergenceEntries = 100;
inline constexpr double kSizeSkewRatio = 1.5;
inline constexpr double kSizeSkewBytes = 100e6;

// Shares of the quota.
inline constexpr double kQuotaProjectedFrom = 0.5;
inline constexpr double kQuotaHigh = 0.8;
inline constexpr double kQuotaCritical = 0.95;
inline constexpr double kDefragmentationFree = 0.1;
inline constexpr double kDefragmentationUsed = 0.6;

inline constexpr int kElectionsMax = 4;
inline constexpr Seconds kElectionWindow{900};

// The mean duration of a sync or commit from which a disk is slow, and from which this is critical.
inline constexpr double kDiskSlowSeconds = 0.1;
inline constexpr double kDiskCriticalSeconds = 1;

// The limits of the alerts on etcd's own metrics, which look at five minutes.
inline constexpr Seconds kWindow{300};
inline constexpr double kSlowShare = 0.01;
inline constexpr double kFailedShare = 0.01;
inline constexpr double kCallsPerSecondMin = 0.5;
inline constexpr double kSlowRequestsPerSecond = 0.1;
inline constexpr double kSendFailuresPerSecond = 0.1;
inline constexpr double kFailedProposals = 5;
inline constexpr double kPendingProposals = 100;
inline constexpr double kFilesShare = 0.8;

// Growth without a decrease from which a leak is likely.
inline constexpr double kLeakedWatchers = 5'000;
inline constexpr double kLeakedLeases = 1'000;

}  // namespace warden::diagnosis
