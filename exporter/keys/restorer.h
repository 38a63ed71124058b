// The entry points of `keys restore` and `keys undo`, which write selected keys from a snapshot to
// a live cluster, and revert that. The "receipt" is the undo file (receipt.h).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "exporter/backup/lineage.h"
#include "exporter/base/progress.h"
#include "exporter/etcd/cluster.h"
#include "exporter/keys/planner.h"
#include "exporter/keys/undo.h"

namespace warden::keys {

// An opened snapshot, and what is known about its origin.
struct RestoreSource {
  const mvcc::KeySpace& keys;
  const mvcc::KeySpace* changes = nullptr;  // the archived records that follow `keys`
  std::int64_t revision = 0;                // the state to restore
  std::string name;                         // a backup ID or file, for messages and the undo file
  std::string file;                         // for messages
  std::uint64_t cluster_id = 0;             // 0: unknown
  backup::Lineage lineage = {};
  // Keys that have a newer value in the archive, each with the revision of its deletion, or 0.
  const std::map<std::string, std::int64_t>* newer_values = nullptr;
  // For a deletion incident: its ID, its keys, and their values that are newer than `revision`.
  std::string incident = {};
  const std::set<std::string, std::less<>>* incident_keys = nullptr;
  const mvcc::RecordsByKey* later_values = nullptr;
  FindFinished find_finished = {};
  std::function<Status()> verify;  // fails if the file is damaged; may wait for its digest
};

struct RestoreOptions {
  Selection selection;
  std::vector<std::string> namespaces = {};  // Kubernetes namespaces; see ResolveNames
  bool with_changed = false;                 // also write the old values of changed keys
  bool keep_leases = true;
  bool is_preview = true;  // write nothing, and report blockers as notes instead of errors
  bool allows_other_cluster = false;
  std::optional<std::uint64_t> configured_quota = std::nullopt;
  std::string lock_prefix = {};  // the backup lock's keys, which are never restored
  Files::Path receipt = {};      // the undo file; by default, a new file in the current directory
  int keys_per_second = 0;       // 0: no limit
  kubernetes::EncryptionKeys encryption = {};
  std::vector<std::string> ignored = {};  // the checks in readability.h to override
  bool with_related = false;              // also restore the keys of Forecast::related
  // How long controllers get to react before the written objects are read back.
  Milliseconds settle_time{};
  std::vector<std::string> source_arguments = {};  // see CompareContext
};

// The references must outlive the call or the KeyRestorer that uses them.
struct Context {
  Env env;
  etcd::Cluster& cluster;
  etcd::Edits& edits;
  Milliseconds call_timeout{10'000};
};

struct RestoreReport : KeyRestorePlan {
  bool with_changed = false;
  bool is_applied = false;
  std::string incident;  // the incident's ID, if one selected the keys
  std::string receipt;   // empty if nothing was written
  Restored restored;
};

// Not thread-safe.
class KeyRestorer {
 public:
  // Plans the restore (planner.h) without writing anything. Also checks the cluster's identity and
  // quota, that the API server can read the values, and the snapshot's digest. `source.keys` must
  // outlive the result.
  static Result<KeyRestorer> Prepare(const RestoreSource& source, const RestoreOptions& options,
                                     const Context& context);

  // Writes the undo file and the keys, then checks that Kubernetes has kept the objects. It is not
  // atomic: after a failure, the keys written so far remain. Does nothing in a preview.
  Status Execute();

  // Contains the plan after Prepare(), and the written keys after Execute(), even if that failed.
  const RestoreReport& report() const { return report_; }

 private:
  KeyRestorer(Past past, std::string source_name, RestoreOptions options, Context context);
  Status Plan(const RestoreSource& source);
  Status Select(const RestoreSource& source);
  Status CheckReadability(const CompareContext& context);
  Status WriteKeys();
  Status WritePlan(const RestorePlan& plan, ReceiptWriter& receipt);
  Status RewriteDuringDeletion(ReceiptWriter& receipt);
  Status RewriteGarbageCollected(ReceiptWriter& receipt);
  Status VerifyWrittenObjects();
  CompareContext MakeCompareContext() const;
  Status CheckCluster(const RestoreSource& source);
  // Returns the blocker, or only adds it to the report in a preview.
  Status RefuseUnlessPreview(const Status& blocker);

  Past past_;
  std::string source_name_;
  RestoreOptions options_;
  Context context_;
  PlanOptions plan_options_;
  RestoreReport report_;
};

struct UndoReport {
  Status status;
  std::uint64_t cluster_id = 0;
  Undone undone;        // also counts what was done before a failure
  std::string warning;  // set if the undo file may be incomplete
};

// Reverts the restore that wrote this undo file. Fails only if the file cannot be read. Later
// errors, including keys that had to be skipped, are in UndoReport::status.
Result<UndoReport> UndoRestore(const Files::Path& receipt, int keys_per_second,
                               const Context& context, UndoWishes wishes = {});

}  // namespace warden::keys
