// The fixed list of causes. diagnosis/cause_table.cc has the name and the properties of each, and
// docs/monitoring/diagnosis.md describes it.
#pragma once

namespace warden {

enum class Cause {
  kNone,  // for findings that do not come from the diagnosis
  // The member does not respond.
  kNoConnection,
  kHandshakeRefused,
  kCallHangs,
  kNotStarted,
  // The member responds, but cannot serve a linearizable read.
  kDiskHangs,
  kApplyStuck,
  kDefragmenting,
  kReceivingSnapshot,
  kReplicationStuck,
  kNoLeader,
  kNoQuorum,
  kReadFails,
  kNoNewConnections,
  // The member has a problem, but may still serve requests.
  kRestarts,
  kFlapping,
  kProcessorStarved,
  kDiskSlow,
  kLinkCut,
  kLinkSlow,
  kPeerCertificateExpired,
  kExpensiveRequests,
  kSlowRequests,
  kFailingRequests,
  kWatchersGrow,
  kWatchersBehind,
  kLeasesGrow,
  kMemoryLow,
  kDescriptorsLow,
  kClockOff,
  kVersionUnsafe,
  kRestartUnsafe,
  kLagging,
  kDataDiffers,
  kSizeSkew,
  kAlarmNoSpace,
  kAlarmCorrupt,
  kNoCompaction,
  kFreePages,
  kQuotaNear,
  kLearner,
  kRoleConflict,
  kWrongCluster,
  kNotListed,
  kDuplicateMember,
  // The problem affects the whole cluster.
  kDataLost,
  kClusterUnreachable,
  kWritesStall,
  kNoTolerance,
  kElections,
  kSplitView,
  kMemberCount,
  kVersionChange,
  kKine,
  // This host cannot query the member, which may be healthy.
  kLookupFailed,
  kPathBlocked,
  kClientCertificate,
  kObserverOverloaded,
  // A check could not be made.
  kUserRefused,
  kLoginTimeout,
  kNotCovered,
  kOnlyLoopback,
  kReadUnknown,
  kMetricsUnreadable,
  kQuotaUnknown,
  kDataUnknown,
};
inline constexpr Cause kLastCause = Cause::kDataUnknown;
inline constexpr int kCauseCount = static_cast<int>(kLastCause) + 1;

}  // namespace warden
