// The fixed thresholds of the diagnosis. Configurable ones are in config/limits_config.h. Where a
// rule on etcd's own metrics has the same threshold, tests/unit/health/thresholds_test.cc keeps the
// two in sync.
#pragma once

#include <cstdint>

#include "exporter/base/clock.h"

namespace warden::diagnosis {

// A healthy member is a handful of raft entries behind.
inline constexpr std::uint64_t kLagEntries = 1'000;
// A gap of more than this many revisions needs no second view to confirm it. A member with this
// many unapplied Raft entries may be installing a snapshot. See revision_gaps.h.
inline constexpr std::int64_t kDivergenceRevisions = 10'000;
inline constexpr std::uint64_t kDivergenceEntries = 100;
inline constexpr double kSizeSkewRatio = 1.5;
inline constexpr double kSizeSkewBytes = 100e6;

// A certificate is reported once it has less than both this time and this share of its lifetime.
inline constexpr Seconds kCertificateWarning{14 * 24 * 3600};
inline constexpr Seconds kCertificateCritical{2 * 24 * 3600};
inline constexpr double kCertificateWarningShare = 0.2;
inline constexpr double kCertificateCriticalShare = 0.05;

// Fractions of the quota.
inline constexpr double kQuotaProjectedFrom = 0.5;
inline constexpr double kDefragmentationFree = 0.1;
inline constexpr double kDefragmentationUsed = 0.6;

// The window in which elections and restarts are counted.
inline constexpr Seconds kElectionWindow{900};

// The mean fsync duration at which a slow disk becomes critical.
inline constexpr double kDiskCriticalSeconds = 1;

// Thresholds shared with the alerts on etcd's own metrics, which use a five-minute window.
inline constexpr Seconds kWindow{300};
inline constexpr double kSlowShare = 0.01;
inline constexpr double kCallsPerSecondMin = 0.5;
inline constexpr double kSendFailuresPerSecond = 0.1;
inline constexpr double kFailedProposals = 5;
inline constexpr double kPendingProposals = 100;

}  // namespace warden::diagnosis
