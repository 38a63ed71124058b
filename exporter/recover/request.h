// The steps that the agent on a machine offers. It answers each request with lines of progress,
// and then with a result or a failure.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "exporter/base/memory_file.h"
#include "exporter/etcd/cluster.h"
#include "exporter/recover/facts.h"

namespace warden::recover {

enum class Step : std::uint8_t {
  kOpen,     // finds the etcd of the member, takes its lock, and returns MachineFacts
  kAsk,      // returns a LiveView
  kCompare,  // returns a HashVerdict
  kStart,    // starts etcd on the data that it has, and does not wait
  kShowLog,
  kAwait,   // stores the AwaitedMembers
  kRemove,  // removes the member of this machine from the cluster
  kReplace,
  kPreviewReplace,
  kSalvage,      // sends a snapshot of the data of the member before its result
  kReceive,      // receives the snapshot, and runs the preflight of the plan
  kRecord,       // stores the journal
  kPreview,      // runs the preflight of the plan, without the snapshot
  kAdvance,      // runs `stage`
  kCheck,        // compares the cluster with the plan
  kPreviewUndo,  // checks that the old data can be put back
  kUndo,         // runs `undo_stage`
  kSave,         // saves a snapshot of the cluster, and returns its path
};
std::string_view StepName(Step step);

// The contents of the operator's files for etcd's clients. They stay in the memory of the agent.
struct Credentials {
  std::string ca;
  std::string certificate;
  std::string key;
  std::string server_name;
  bool skips_verification = false;
  std::string user;
  std::string password;

  static Result<Credentials> Read(Files& files, const etcd::ClusterOptions& options);
  // Sets what it has in `options`, which are valid as long as the result lives.
  Result<std::vector<std::unique_ptr<MemoryFile>>> Apply(etcd::ClusterOptions& options) const;
  void ListFields(RecordFields& fields);
};

struct Request {
  Step step = Step::kOpen;
  Member member = {};                           // kOpen
  std::optional<Credentials> credentials = {};  // kOpen
  Nanoseconds timeout{};                        // kOpen: of each later step that waits
  Members members = {};                         // the members to ask, or to reach
  std::optional<Journal> journal = {};
  Stage stage = Stage::kPrepared;
  restore::UndoStage undo_stage = restore::UndoStage::kStop;
  std::vector<std::string> ignored = {};
  bool is_forced = false;   // kReplace: also good data; kSalvage: without the log
  bool is_related = false;  // kReplace: as Assessment; kPreviewUndo: has the restored data

  void ListFields(RecordFields& fields);
};

}  // namespace warden::recover
