// The names of the shipped alerts that the code refers to, so that a typo does not compile.
// tests/checks/alerts/rules_test.py checks that each has a rule.
#pragma once

namespace warden::alerts {

inline constexpr const char* kAlarmCorrupt = "EtcdAlarmCorrupt";
inline constexpr const char* kAlarmNoSpace = "EtcdAlarmNoSpace";
inline constexpr const char* kArchiveBehind = "EtcdArchiveBehind";
inline constexpr const char* kArchiveCopyFailing = "EtcdArchiveCopyFailing";
inline constexpr const char* kArchiveDamaged = "EtcdArchiveDamaged";
inline constexpr const char* kArchiveQuarantined = "EtcdArchiveQuarantined";
inline constexpr const char* kBackendCommitSlow = "EtcdBackendCommitSlow";
inline constexpr const char* kBackupCopyFailing = "EtcdBackupCopyFailing";
inline constexpr const char* kBackupCopyTooOld = "EtcdBackupCopyTooOld";
inline constexpr const char* kBackupDamaged = "EtcdBackupDamaged";
inline constexpr const char* kBackupFailing = "EtcdBackupFailing";
inline constexpr const char* kBackupMissing = "EtcdBackupMissing";
inline constexpr const char* kBackupQuarantined = "EtcdBackupQuarantined";
inline constexpr const char* kBackupScheduleLate = "EtcdBackupScheduleLate";
inline constexpr const char* kBackupStoreLow = "EtcdBackupStoreLow";
inline constexpr const char* kBackupTooOld = "EtcdBackupTooOld";
inline constexpr const char* kBackupUnknown = "EtcdBackupUnknown";
inline constexpr const char* kBackupVerificationWeak = "EtcdBackupVerificationWeak";
inline constexpr const char* kCertificateExpiring = "EtcdCertificateExpiring";
inline constexpr const char* kCertificateExpiringSoon = "EtcdCertificateExpiringSoon";
inline constexpr const char* kCheckDisabled = "EtcdCheckDisabled";
inline constexpr const char* kClusterUnreachable = "EtcdClusterUnreachable";
inline constexpr const char* kDataLost = "EtcdDataLost";
inline constexpr const char* kDatabaseFilling = "EtcdDatabaseFilling";
inline constexpr const char* kDatabaseSizeSkew = "EtcdDatabaseSizeSkew";
inline constexpr const char* kDefragmentationRecommended = "EtcdDefragmentationRecommended";
inline constexpr const char* kDestinationIncomplete = "EtcdDestinationIncomplete";
inline constexpr const char* kDowngradeInProgress = "EtcdDowngradeInProgress";
inline constexpr const char* kEndpointDown = "EtcdEndpointDown";
inline constexpr const char* kEndpointNotMember = "EtcdEndpointNotMember";
inline constexpr const char* kEndpointWrongCluster = "EtcdEndpointWrongCluster";
inline constexpr const char* kEvenVoters = "EtcdEvenVoters";
inline constexpr const char* kFrequentLeaderChanges = "EtcdFrequentLeaderChanges";
inline constexpr const char* kGrpcErrors = "EtcdGrpcErrors";
inline constexpr const char* kGrpcErrorsHigh = "EtcdGrpcErrorsHigh";
inline constexpr const char* kGrpcSlow = "EtcdGrpcSlow";
inline constexpr const char* kHashMismatch = "EtcdHashMismatch";
inline constexpr const char* kLearnerRoleConflict = "EtcdLearnerRoleConflict";
inline constexpr const char* kLearnerStuck = "EtcdLearnerStuck";
inline constexpr const char* kMassDeletion = "EtcdMassDeletion";
inline constexpr const char* kMemberAtRisk = "EtcdMemberAtRisk";
inline constexpr const char* kMemberLagging = "EtcdMemberLagging";
inline constexpr const char* kMemberNotCovered = "EtcdMemberNotCovered";
inline constexpr const char* kMemberNotWorking = "EtcdMemberNotWorking";
inline constexpr const char* kMemberRestarting = "EtcdMemberRestarting";
inline constexpr const char* kMemberUnreachable = "EtcdMemberUnreachable";
inline constexpr const char* kMemberUnstarted = "EtcdMemberUnstarted";
inline constexpr const char* kMembersUnexpected = "EtcdMembersUnexpected";
inline constexpr const char* kNoFaultTolerance = "EtcdNoFaultTolerance";
inline constexpr const char* kNoLeader = "EtcdNoLeader";
inline constexpr const char* kPeerRoundTripSlow = "EtcdPeerRoundTripSlow";
inline constexpr const char* kPeerSendFailing = "EtcdPeerSendFailing";
inline constexpr const char* kProposalsFailing = "EtcdProposalsFailing";
inline constexpr const char* kProposalsPending = "EtcdProposalsPending";
inline constexpr const char* kQuorumLost = "EtcdQuorumLost";
inline constexpr const char* kQuotaCritical = "EtcdQuotaCritical";
inline constexpr const char* kQuotaHigh = "EtcdQuotaHigh";
inline constexpr const char* kQuotaProjected = "EtcdQuotaProjected";
inline constexpr const char* kRecoveryCheckFailed = "EtcdRecoveryCheckFailed";
inline constexpr const char* kRestoreDrillFailed = "EtcdRestoreDrillFailed";
inline constexpr const char* kRestoreDrillOverdue = "EtcdRestoreDrillOverdue";
inline constexpr const char* kRevisionDivergence = "EtcdRevisionDivergence";
inline constexpr const char* kSlowApplies = "EtcdSlowApplies";
inline constexpr const char* kSplitView = "EtcdSplitView";
inline constexpr const char* kVersionSkew = "EtcdVersionSkew";
inline constexpr const char* kWalFsyncSlow = "EtcdWalFsyncSlow";
inline constexpr const char* kWardenAbsent = "EtcdWardenAbsent";
inline constexpr const char* kWardenAlertsDropped = "EtcdWardenAlertsDropped";
inline constexpr const char* kWardenAuthFailing = "EtcdWardenAuthFailing";
inline constexpr const char* kWardenConfigReloadFailed = "EtcdWardenConfigReloadFailed";
inline constexpr const char* kWardenDown = "EtcdWardenDown";
inline constexpr const char* kWardenInstanceDown = "EtcdWardenInstanceDown";
inline constexpr const char* kWritesStalled = "EtcdWritesStalled";

}  // namespace warden::alerts
