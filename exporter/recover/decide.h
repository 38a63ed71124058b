// Chooses the least destructive recovery strategy, and the data to recover from. Does no I/O.
//
// The rule is that the cluster must continue with data that contains every other copy. Existing
// members are kept if they satisfy it. Otherwise the newest copy seeds a new cluster. With three
// members and a backup at revision 80:
//
//   m1             m2             m3        decision
//   working, 100   working, 100   stopped   start m3
//   working, 100   working, 100   wiped     replace m3
//   stopped, 100   wiped          wiped     rebuild all members from m1
//   wiped          wiped          wiped     restore the backup
//   working, 50    working, 50    stopped   refuse, and list the choices
//
// In the last row, the cluster lacks writes that the backup has. That may be an accident or a
// deliberate rollback, so the operator must choose with --from or --from-member.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "exporter/recover/assess.h"
#include "exporter/recover/guard.h"

namespace warden::recover {

// Ordered from least to most destructive. Callers rely on this order.
enum class Strategy : std::uint8_t {
  kNone,     // change nothing: the cluster is healthy, or the recovery is refused
  kStart,    // start stopped members on their own data
  kReplace,  // also remove members with bad data, and add them again to sync from the leader
  kRebuild,  // create a new cluster from one member's data
  kRestore   // create a new cluster from a backup, the archive or a snapshot file
};
// The name in JSON output, where the field is called "way".
std::string_view StrategyName(Strategy strategy);

// The subset of Options (options.h) that affects the decision.
struct DecisionOptions {
  bool has_restore_source = false;  // the operator chose a backup, file, time, revision or plan
  std::string from_member = {};     // --from-member
  bool ignores_network = false;     // --ignore address
  bool needs_no_hosts = false;      // a Kubernetes distribution will run the restore
  Status unconfirmed = {};          // see Options::unconfirmed
  std::string from_file = {};       // the restore source, if it is a file that is restored in full
  bool has_base = false;            // --base
  bool allows_partial = false;      // --allow-partial
  bool uses_ssh = true;

  bool has_chosen() const { return has_restore_source || !from_member.empty(); }
};

// Asks the planner to salvage a damaged member (salvager.h).
struct SalvageRequest {
  std::size_t member = 0;
  bool is_partial = false;  // rebuild from readable pages instead of replaying the WAL
};

struct Decision {
  Strategy strategy = Strategy::kNone;
  std::vector<MemberAssessment> members = {};  // in the order of ClusterSurvey::members
  std::vector<std::string> reasons = {};
  // Problems that the strategy does not solve, each with a remedy. Any blocker makes the command
  // fail, although a repair of the other members may still run first.
  std::vector<Status> blockers = {};
  Indexes to_start = {};
  Indexes to_replace = {};
  Indexes to_restore = {};
  std::size_t source = 0;                 // kRebuild: the member whose data is used
  bool uses_log = true;                   // kRebuild: replay its WAL too
  std::optional<std::size_t> state = {};  // kRestore: index of the chosen BackupState
  std::string data_directory = {};        // kRestore: set if --from is a data directory
  // The input for the guard. With `has_restore_source`, the planner fills it in.
  KeptData kept = {};
  // If set, this decision is provisional: a damaged member may hold newer data, so the caller must
  // salvage it and decide again.
  std::optional<SalvageRequest> to_salvage = {};

  // Returns the members that are in one of these conditions.
  Indexes With(std::initializer_list<Condition> conditions) const;
};

// A refusal is returned as kNone with at least one blocker.
Decision Decide(const ClusterSurvey& survey, const DecisionOptions& options);

}  // namespace warden::recover
