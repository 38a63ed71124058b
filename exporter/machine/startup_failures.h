// The table of known reasons why etcd does not start. `status`, `doctor` and `recover` all use it,
// and a test checks docs/troubleshooting/errors.md against it. Pure.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/remedy.h"

namespace warden::machine {

// In the order of the table. The first match wins, so an error from the operating system comes
// before the operations that it can break.
enum class EndCause : std::uint8_t {
  kFlagUnknown,
  kFlagConflict,
  kDiskFull,
  kDiskFailed,
  kPermissionDenied,
  kAddressMissing,
  kPortInUse,
  kDataInUse,
  kV2Data,
  kVersionMismatch,
  kRolledBack,  // the leader knows that the member had entries that its WAL now lacks
  kDatabaseBehind,
  kSnapshotMissing,
  kWalCorrupt,
  kDatabaseCorrupt,
  kMemberRemoved,
  kDataMissing,
  kClusterIdMismatch,
  kPeersUnreachable,
  kInitialClusterMismatch,
  kPeerCertificateRejected,
  kCertificateUnusable,
  kUrlInvalid,
  kSettingInvalid,
  kOther,
};

// For members that still run etcd 3.5.
inline constexpr const char* kV2DataAdvice =
    "migrate or delete the v2 keys until `etcdutl check v2store` of 3.5.32 or later passes. If you "
    "do not need them, start etcd 3.6.13 or later with --v2-deprecation=write-only-skip-check";

struct StartupFailure {
  EndCause cause;
  std::string_view name;                   // a stable reason code
  std::vector<std::string_view> patterns;  // parts of etcd's message
  std::string_view meaning;
  Remedy advice;
  bool is_in_data = false;  // no change of the host or the settings makes this data start
};

std::span<const StartupFailure> StartupFailures();
const StartupFailure& FailureOf(EndCause cause);
std::string_view EndCauseName(EndCause cause);

EndCause ClassifyEnd(std::string_view message);

// Whether the cause is known to be in the host or the settings, which etcd-warden does not fix.
bool NeedsOperator(EndCause cause);

// Returns the table's advice, plus any commands that need the member's name if it is given.
Remedy AdviseOnEnd(EndCause cause, const std::string& member);

}  // namespace warden::machine
