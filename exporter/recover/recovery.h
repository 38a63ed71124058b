// The entry point of `etcd-warden recover`. A caller uses it in three steps:
//
//   1. Open() inspects all hosts and backups (survey.h).
//   2. ProposeRecovery() chooses and dry-runs a strategy (planning.h), and describes it.
//   3. After the operator confirms, Execute() runs it (repair.h or stages.h).
//
// The work on each host is done by an agent, which calls the procedures in restore/ and upkeep/.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "exporter/recover/direct_store.h"
#include "exporter/recover/lost_control_plane.h"
#include "exporter/recover/planning.h"
#include "exporter/recover/proposal.h"
#include "exporter/upkeep/replace_member.h"

namespace warden::recover {

// Holds the recovery lock on every inspected host until it is destroyed. `options` and `env` must
// outlive it.
class Recovery {
 public:
  // Changes no member. `version` is the version of this binary.
  static Result<std::unique_ptr<Recovery>> Open(const Options& options, const std::string& version,
                                                const Env& env);
  Recovery(const Options& options, const Env& env, std::unique_ptr<AgentPool> agents);

  // Call exactly one of these to fill in proposal(). Errors and refusals become its blockers. If a
  // restore was interrupted, ProposeRecovery() normally proposes to continue it.
  void ProposeRecovery();
  void ProposeUndo();
  const Proposal& proposal() const { return proposal_; }
  Json ProposalJson();

  // Carries out the proposal. Even after a successful repair, it fails if blockers remain.
  Status Execute();
  // Returns the first blocker as kFailedPrecondition, or OK if there is none.
  Status CheckNoBlockers() const;
  std::vector<std::string> Transcript() const { return agents_->Transcript(); }

 private:
  // Finds the newest journal, at the highest stage that any host has recorded.
  void FindJournal();
  Status FindParticipants(bool is_undo);
  Status CheckUndo();
  // Whether an undo has started but cannot finish because old data is missing.
  bool IsUndoStuck();
  Status ProposeContinuation();
  // Runs the planner, and chooses the control plane's files for its plan.
  Status PlanWithFiles();
  Status ProposeNewRecovery();
  // Builds the plan's journal in memory, and runs the preflight checks on the hosts.
  Status PreviewRestore();
  // Reports which strategies would succeed on a cluster that is currently healthy.
  Status CheckReadiness();
  Indexes MembersToChange() const;
  void AddWorkloadNotes();
  Status CheckNothingHasChanged();
  Status RestoreAll();
  // Changes the outcome unless every node's API server has served a Secret.
  Status CheckKubernetes();
  // Whether Options::take_backup would back up the source of a migration instead.
  bool IsAnotherClusterConfigured() const;
  // After a restore from a destination: tells it about the new cluster, and adds the next step.
  void ResumeBackups();
  Status Undo();

  const Options& options_;
  const Env& env_;
  std::unique_ptr<AgentPool> agents_;
  DirectBackupStore direct_store_;
  BackupStore& backups_;  // `direct_store_`, or the daemon's if none is configured
  Planner planner_;
  LostControlPlane control_plane_{*agents_, options_, env_};
  Decision decision_;
  Proposal proposal_;
  Journal journal_;
  bool is_journal_behind_ = false;  // some host still records the restore as unfinished
  std::optional<restore::Plan> plan_;
  Indexes participants_;
};

// Runs `member replace` on the member's host. If set, `confirm` is called after the dry run, and
// cancels the replacement by returning an error.
Result<upkeep::ReplaceVerdict> ReplaceRemotely(const std::string& member, bool replaces_good_data,
                                               const std::function<Status()>& confirm,
                                               const Options& options, const std::string& version,
                                               const Env& env);

}  // namespace warden::recover
