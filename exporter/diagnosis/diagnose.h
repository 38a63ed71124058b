// The entry point of the diagnosis: turns observations of a cluster into a Verdict. Does no I/O.
// context.h lists the individual checks.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "exporter/diagnosis/data_loss.h"
#include "exporter/diagnosis/trends.h"
#include "exporter/diagnosis/verdict.h"
#include "exporter/etcd/view.h"

namespace warden::diagnosis {

// A Status call that failed or timed out.
struct FailedStatusCall {
  std::string error;
  bool responds_to_other_calls = false;

  void ListFields(RecordFields& fields);
};
using FailedStatusCalls = std::map<std::string, FailedStatusCall>;  // by the URL of the endpoint

inline constexpr const char* kLossUnknown = "it is unknown whether the cluster has lost data: ";

// What takes up the space in the latest backup.
struct BackupContents {
  std::string largest = {};  // a sentence about the largest resource, or empty
  std::uint64_t file_bytes = 0;
  std::optional<double> history_share = {};  // the fraction of bytes in old revisions
};

// The input of Diagnose(). Only `view` is required.
struct Evidence {
  const etcd::ClusterView& view;
  // The previously known cluster ID and members. If unset, they are taken from the view.
  std::optional<std::uint64_t> cluster_id;
  const etcd::MemberList* members = nullptr;
  // Recent metrics and events, not etcd's revision history. Without them, most causes cannot be
  // determined.
  const Trends* history = nullptr;
  std::optional<std::uint64_t> configured_quota;
  std::optional<int> expected_members;
  // The IDs of members whose hash differed in the last consistency check.
  std::vector<std::uint64_t> mismatched;
  // Called only for a database near its quota.
  std::function<BackupContents()> read_contents = {};
  config::LimitsConfig limits = {};
  bool discovers = false;  // the members' advertised client URLs are queried too
  bool has_backups = false;
  Result<std::optional<DataLoss>> loss = std::optional<DataLoss>();
  // Set only by CLI commands: the daemon's calls that failed at the time of this view.
  const FailedStatusCalls* daemon_calls = nullptr;
  // Set only by the daemon: why members on its host would not survive a restart, by member ID.
  std::map<std::uint64_t, Status> restart_problems = {};
};

// Never fails: whatever could not be checked is reported as unknown in the verdict.
Verdict Diagnose(const Evidence& evidence);

// The text follows the member's name.
Finding DescribeUnsafeRestart(const Status& problem);
// What to do about a database whose size is not explained by free pages.
Remedy AdviseOnFullDatabase();

// Returns a finding if the certificate has expired or expires soon. This is not part of the
// verdict, because certificate alerts have their own metric.
std::optional<Finding> JudgeExpiry(const std::string& whose, const Validity& validity,
                                   WallTime now);

// Whether reading the metrics once more could confirm a suspected problem, such as a slow fsync.
bool NeedsAnotherReading(const MetricsHistory& readings, const config::LimitsConfig& limits = {});

}  // namespace warden::diagnosis
