// ClusterSurvey holds everything that a recovery knows about the members and backups. survey.h and
// backup_store.h fill it in, and decide.h reads it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "exporter/backup/lineage.h"
#include "exporter/diagnosis/data_loss.h"
#include "exporter/machine/mismatches.h"
#include "exporter/recover/facts.h"
#include "exporter/recover/salvage_result.h"
#include "exporter/recovery_point/timelines.h"

namespace warden::recover {

// Indexes into ClusterSurvey::members.
using Indexes = std::vector<std::size_t>;

inline std::string NameStore(const std::string& destination, const std::string& daemon) {
  if (!destination.empty()) return destination;
  return daemon.empty() ? "this machine" : daemon;
}

// The end of one timeline in the backup directory or at a destination, with what is needed to
// compare it with the members' data.
struct BackupState : recovery_point::Timeline {
  mvcc::HistorySummary history = {};
  Members members = {};
  // The planner sets these two if its dry run cannot restore the state in full.
  Status failure = {};
  std::optional<std::int64_t> restorable = {};  // the last revision before a hole in the archive
  std::vector<std::string> destination_arguments = {};  // as in Options
  std::string daemon = {};  // the daemon that listed it, such as "pod/etcd-1"; empty for this host

  std::string Place() const { return NameStore(destination, daemon); }
  std::int64_t revision() const { return history.revision.value_or(0); }
  void ListFields(RecordFields& fields);
};

// A backup directory or destination that is empty or could not be read completely.
struct UnusableStore {
  std::string destination;
  Status failure = {};      // OK if it simply has no backups
  std::string daemon = {};  // see BackupState::daemon

  std::string Place() const { return NameStore(destination, daemon); }
  void ListFields(RecordFields& fields);
};

struct MemberFacts {
  Member member;
  std::string host = {};       // an SSH target, pod or container; empty for this host
  bool is_named = false;       // specified by --host, the plan or the workload
  bool is_configured = false;  // one of the configured endpoints
  bool is_awaited = false;     // see AwaitedMembers
  bool is_gone = false;        // declared lost with --gone, or left out of the given plan
  bool is_split = false;       // another host runs a separate etcd with the same IDs
  Status failure = {};         // why `host_facts` is unset
  std::optional<HostFacts> host_facts = {};
  LiveView view = {};    // as seen from the member's host
  bool differs = false;  // it is stopped, and its hash differs from the working members'
  SalvageAttempts salvage = {};
  std::optional<Readiness> readiness = {};
  machine::Mismatches mismatches = {};  // see host_comparison.h
  // Set for an empty kubeadm node, which gets this etcd.yaml and its certificates only after the
  // confirmation. Checks of the host's files do not apply to it; see lost_control_plane.h.
  std::string saved_manifest = {};

  std::string Label() const;
  bool IsCalled(const std::string& typed) const;  // matches the name or the ID
};

struct ClusterSurvey {
  std::vector<MemberFacts> members;
  LiveView own_view = {};  // as seen from the operator's host
  std::optional<HashComparison> hashes = {};
  std::vector<BackupState> states = {};         // per store, the newest timeline first
  std::vector<BackupState> undone_states = {};  // of clusters whose restore was undone
  std::vector<UnusableStore> unusable_stores = {};
  backup::Lineage lineage = {};  // the restores recorded in the backup directory and journals
  std::optional<diagnosis::DataLoss> loss = {};  // as `status` reports it
  WallTime now{};
  bool has_workload = false;      // the members run in pods or containers, so SSH is not used
  std::string distribution = {};  // the Kubernetes distribution that manages etcd, if any
  bool needs_handover = false;    // no member is changed; see handover.h

  // Returns a view in which the member works, or else one in which it responds, or else nullptr.
  const LiveView* ViewOf(const MemberFacts& member) const;
  const LiveMember* LiveOf(const MemberFacts& member) const;
  bool Works(const MemberFacts& member) const;
  // Whether `recover` could replace one of these members while the others keep working.
  bool CanReplace(const Indexes& working) const;
  // Returns the sorted names, such as "etcd-1, etcd-2".
  std::string LabelsOf(const Indexes& indexes) const;
  // "3 min ago"
  std::string Ago(WallTime time) const;
};

// Sets each host's member ID from its WAL, and marks the hosts of a split cluster.
void IdentifyMembers(std::vector<MemberFacts>& members);

}  // namespace warden::recover
