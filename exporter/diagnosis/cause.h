// The fixed list of causes. Their names are the values of the metric label `cause`, and
// docs/diagnosis.md describes each.
#pragma once

#include <string_view>

namespace warden::diagnosis {

enum class Cause {
  // The member does not answer.
  kNoConnection,
  kHandshakeRefused,
  kCallHangs,
  kNotStarted,
  // The member answers and does not work.
  kDiskHangs,
  kApplyStuck,
  kDefragmenting,
  kReceivingSnapshot,
  kReplicationStuck,
  kNoLeader,
  kNoQuorum,
  kReadFails,
  // The member may still work.
  kDiskSlow,
  kLinkCut,
  kLinkSlow,
  kPeerCertificateExpired,
  kExpensiveRequests,
  kSlowRequests,
  kFailingRequests,
  kWatchersGrow,
  kLeasesGrow,
  kMemoryLow,
  kDescriptorsLow,
  kClockOff,
  kVersionUnsafe,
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
  // The whole cluster.
  kClusterUnreachable,
  kWritesStall,
  kNoTolerance,
  kElections,
  kSplitView,
  kMemberCount,
  kVersionChange,
  kKine,
  // A check could not be made.
  kUserRefused,
  kNotCovered,
  kReadUnknown,
  kMetricsUnreadable,
  kQuotaUnknown,
};
inline constexpr int kCauseCount = static_cast<int>(Cause::kQuotaUnknown) + 1;

std::string_view CauseName(Cause cause);  // "no_connection", "disk_hangs", ...

}  // namespace warden::diagnosis
