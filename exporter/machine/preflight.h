// The host checks that a restore, a member replacement and a defragmentation run before their first
// change. Dry runs and `doctor` run the same checks.
#pragma once

#include <cstdint>
#include <functional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "exporter/base/env.h"
#include "exporter/base/finding.h"
#include "exporter/machine/installed.h"

namespace warden::machine {

// The names of the checks, which are the subjects of their findings and the values of --ignore.
inline constexpr const char* kSpaceCheck = "space";
inline constexpr const char* kFlagsCheck = "flags";
inline constexpr const char* kForceNewClusterCheck = "force-new-cluster";
inline constexpr const char* kVersionCheck = "version";
inline constexpr const char* kCertificateCheck = "peer-certificate";
inline constexpr const char* kAddressCheck = "address";
// Whether CheckStart has a check with this name.
bool IsStartCheck(std::string_view name);

// Describes the cluster in which etcd is about to start.
struct StartConditions {
  std::string version;                       // of the cluster or the data; empty: unknown
  std::vector<std::string> other_peer_urls;  // empty: the member is alone
  std::vector<std::string> live_peer_urls;   // the subset whose members are working now
};

// The version of the binary or image that the settings specify, such as "3.5.21".
Result<std::string> FindBinaryVersion(const InstalledEtcd& etcd, const Env& env);

// Checks whether etcd would start with its settings, and whether the other members would reach it.
// Changes nothing. A check without evidence has the severity kNotChecked.
Findings CheckStart(const InstalledEtcd& etcd, const StartConditions& conditions, const Env& env);

// Checks the free space in `directory`, or in its nearest existing parent. Both the returned text
// and the kResourceExhausted error give the free and the required space.
Result<std::string> CheckRoom(Files& files, const Files::Path& directory, std::uint64_t needed);
// The directory itself, or else its nearest parent that exists.
Files::Path NearestDirectory(Files& files, Files::Path directory);

// Combines two errors, in order. Either argument can be OK.
Status JoinErrors(const Status& first, const Status& next);

// Reports one line for each finding. Fails with all errors whose checks are not ignored.
Status ReportPreflight(const Findings& findings, const std::vector<std::string>& ignored,
                       ProgressSink& progress);

}  // namespace warden::machine
