// The protocol between AgentPool and the agent on each host. The agent responds to a request with
// progress lines, followed by a result or an error. Both sides run the same version.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "exporter/base/memory_file.h"
#include "exporter/etcd/cluster.h"
#include "exporter/machine/workload_etcd.h"
#include "exporter/recover/facts.h"
#include "exporter/recover/later_writes.h"

namespace warden::recover {

// A new step also needs a name in request.cc and a handler in agent.cc. kSave must stay last.
enum class Step : std::uint8_t {
  kIdentify,          // finds the member's etcd, and returns its EtcdIdentity
  kOpen,              // takes the recovery lock, and returns HostFacts
  kQueryCluster,      // returns a LiveView
  kSample,            // returns the HistorySummary of the data, with more samples
  kCompare,           // returns a HashComparison of the running members
  kCompareStopped,    // returns a HashComparison of the stopped database
  kCheckRepair,       // returns the Readiness for a start and a replacement
  kTryBinary,         // receives an etcd binary, and returns a BinaryTrial
  kCheckSalvage,      // checks that the WAL could be replayed here
  kStart,             // starts etcd on its existing data, without waiting
  kCheckStart,        // returns a StartResult
  kGiveUpStart,       // the same after the timeout: a stopped etcd counts as exited
  kShowLog,           // prints the end of etcd's log
  kAwait,             // stores the AwaitedMembers
  kRemove,            // removes this host's member from the cluster
  kReplace,           // replaces this host's member
  kPreviewReplace,    // dry-runs kReplace
  kPrepareBase,       // checks that there is room for the base
  kReceiveBase,       // receives a snapshot for kSalvage
  kSalvage,           // replays the WAL on a copy, and returns a SalvageResult
  kSalvagePages,      // rebuilds from the readable pages, and returns a PartialReport
  kCountLaterWrites,  // returns the count of CountWritesAfter
  kSendSalvaged,      // sends the snapshot of kSalvage or kSalvagePages before its result
  kSalvageDatabase,   // the same from the database alone
  kSendSnapshot,      // the same from the running etcd
  kReadApiServer,     // returns the FileTexts that machine::ReadApiServer needs
  kPreviewFiles,      // receives the control plane's files, and returns a FilesPreview
  kRestoreFiles,      // receives them, and extracts them on a node without data
  kReplaceFiles,      // receives them, and replaces those of an earlier recovery
  kPreview,           // runs the preflight of the plan, without the snapshot
  kReceive,           // receives the snapshot, and runs the preflight of the plan
  kRecord,            // stores the journal
  kAdvance,           // runs `stage`
  kCheck,             // compares the cluster with the plan
  kCheckApiServer,    // reads a Secret through the local API server, and returns an ApiServerResult
  kPreviewUndo,       // checks that the old data can be put back
  kUndo,              // runs `undo_stage`
  kSave,              // saves a snapshot of the cluster, and returns its path
};
std::string_view StepName(Step step);

// The operator's etcd credentials, as contents rather than paths. Agents keep them only in memory.
struct Credentials {
  std::string ca;
  std::string certificate;
  std::string key;
  std::string server_name;
  bool skips_verification = false;
  std::string user;
  std::string password;
  bool has_certificate = false;  // `certificate` or one on the host is available; not sent

  static Result<Credentials> Read(Files& files, const etcd::ClusterOptions& options);
  // Applies the credentials to `options`, whose paths are valid while the returned files exist.
  Result<std::vector<std::unique_ptr<MemoryFile>>> Apply(etcd::ClusterOptions& options) const;
  void ListFields(RecordFields& fields);
};

struct AgentRequest {
  Step step = Step::kOpen;
  Member member = {};
  std::optional<machine::WorkloadEtcd> workload = {};  // kIdentify, in a helper
  std::string saved_manifest = {};                     // kIdentify, on an empty node
  std::optional<Credentials> credentials = {};         // kOpen
  Nanoseconds timeout{};                               // kOpen: for each later step that waits
  Members members = {};                                // the members to query or connect to
  std::optional<Journal> journal = {};
  Stage stage = Stage::kPrepared;
  restore::UndoStage undo_stage = restore::UndoStage::kStop;
  std::vector<std::string> ignored = {};  // the names of checks whose failure is ignored
  mvcc::SamplePoints points = {};         // kSample
  bool works = false;                     // kSample: the member is running, so its files change
  bool replaces_good_data = false;
  bool replaces_other_cluster = false;  // the data can belong to another cluster
  bool is_previewed = false;            // kReplace: the operator has seen its plan
  bool has_restored_data = false;       // kPreviewUndo
  bool stays_stopped = false;           // kUndo: etcd would start without its data
  std::uint64_t base_bytes = 0;         // kPrepareBase
  bool has_base = false;                // kSalvage
  LastPuts last_puts = {};              // kCountLaterWrites

  void ListFields(RecordFields& fields);
};

// Builds a request that replaces the member even if its data is intact or foreign, so the guard
// must have accounted for that data. `others` are the working members.
AgentRequest ReplaceRequest(Step step, Members others, const Member& member,
                            std::vector<std::string> ignored);

}  // namespace warden::recover
