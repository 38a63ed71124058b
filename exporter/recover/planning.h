// Finds a feasible recovery before the operator is asked to confirm. Changes no member.
//
// The planner calls Decide(), dry-runs the result, records what it learned in the survey, and
// repeats until a strategy passes or none is left. For example, if the local backup turns out to be
// corrupt, its state is marked as failed, and the next round can choose the off-site copy.
#pragma once

#include <optional>

#include "exporter/machine/api_server.h"
#include "exporter/recover/decide.h"
#include "exporter/recover/salvager.h"
#include "exporter/restore/planner.h"

namespace warden::recover {

// The references must outlive the planner. The planner owns salvaged snapshots, so it must outlive
// the execution of its plan.
class Planner {
 public:
  Planner(AgentPool& agents, BackupStore& store, const Options& options, const Env& env);

  // Fails if deciding again cannot help: for example, if the operator's chosen source is unusable,
  // the data rejects the credentials, or a connection breaks. After success, decision() may still
  // be a refusal.
  Status Run();
  const Decision& decision() const { return decision_; }
  // Set only for kRebuild and kRestore.
  const std::optional<restore::Plan>& plan() const { return plan_; }
  // Of the planned state. Empty unless it is Kubernetes data.
  const machine::ApiServerNeeds& api_server_needs() const { return api_server_needs_; }

 private:
  // Each returns true if the decision stands, or false after adding a new fact to the survey.
  Result<bool> Try(Strategy strategy);
  Result<bool> TryRepair();
  Result<bool> TryRebuild();
  Result<bool> TryStoredState();
  Status TryNamedState();

  // Checks the credentials against the snapshot, and completes `decision_.kept` from it.
  Status ExamineKept(const Database& snapshot);
  // Describes a record that differs between the snapshot and the local backups, if there is one.
  Result<std::string> FindWrongRecord(const DataCopy& source, const Database& snapshot) const;
  restore::PlanOptions MakePlanOptions() const;
  // Sets the plan, and returns its snapshot.
  Result<Database> CreatePlan(restore::PlanOptions wanted, const std::string& daemon = "");
  Result<Database> OpenGivenPlan();

  AgentPool& agents_;
  ClusterSurvey& survey_;
  BackupStore& store_;
  const Options& options_;
  const Env& env_;
  Sampler sampler_;
  Salvager salvager_;
  Decision decision_;
  std::optional<restore::Plan> plan_;
  machine::ApiServerNeeds api_server_needs_;
  mvcc::HistorySummary named_state_;
};

// Sets the members, directories and etcd version of the new cluster.
void SetMembers(const ClusterSurvey& survey, const Indexes& members, restore::PlanWishes& settings);

// If the destination was specified by flags, records there that the plan's new cluster succeeds the
// old one.
Status RecordSuccessor(const restore::Plan& plan, const Options& options, const Env& env);

// Records the new cluster ID in the backup directory, if there is one, so that backups continue.
Status AdoptPlan(const restore::Plan& plan, const Options& options, const Env& env);

// As restore::PinSource, for the backup directory of the options.
Result<std::string> PinPlannedBackup(const restore::Plan& plan, const Options& options,
                                     const Env& env);

// Records in the backup directory, if there is one, that the plan's restore was undone.
Status RecordUndoOfPlan(const restore::Plan& plan, const Options& options, const Env& env);

}  // namespace warden::recover
