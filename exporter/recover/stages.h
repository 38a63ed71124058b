// Executes the kRebuild and kRestore strategies, and their undo, on all hosts in lockstep. No host
// starts a stage (restore/stages.h) until all have finished the previous one, so no new member
// starts while an old one is running. An interrupt ends any wait, but never a swap of the data.
#pragma once

#include <functional>

#include <string>

#include "exporter/recover/agent_pool.h"
#include "exporter/recover/decide.h"

namespace warden::recover {

// The references must outlive the object.
class RestoreCoordinator {
 public:
  RestoreCoordinator(AgentPool& agents, const Options& options, const Env& env)
      : agents_(agents), options_(options), env_(env) {}

  // Runs the members' preflight checks without the snapshot. Changes nothing.
  Status Preview(const Indexes& members, const Decision& decision, const Journal& journal);
  // The same for one member. The error is not prefixed with its name.
  Status PreviewMember(std::size_t member, const Decision& decision, const Journal& journal);
  // Copies the snapshot to the hosts, runs the preflight checks and stores the journal. Changes no
  // member's data.
  Status Distribute(const Indexes& members, const Decision& decision, const Files::Path& snapshot,
                    Journal& journal);
  // Runs the remaining stages. When resuming, it repeats some earlier ones, because a rebooted host
  // may have started its old etcd again.
  Status Restore(const Indexes& members, const Decision& decision, Journal& journal);
  // Until this call, the next run continues the restore, and so repeats the checks that follow it.
  Status Finish(const Indexes& members, Journal& journal) {
    return Record(members, Stage::kDone, journal);
  }
  // Changes nothing. Returns kFailedPrecondition if a host no longer has its old data.
  Status CheckUndo(const Indexes& members, const Journal& journal);
  // Puts the old data back. If that fails on any host after the restored cluster has been started,
  // all hosts return to the restored data. `on_put_back` is called once that can no longer happen,
  // before the old members start.
  Status Undo(const Indexes& members, Journal journal, const std::function<void()>& on_put_back);

 private:
  Status Record(const Indexes& members, Stage stage, Journal& journal);
  Status Advance(std::size_t member, const AgentRequest& request,
                 const ByteProgress& progress = {});
  Status Compare(const Indexes& members, const Journal& journal);
  // `journal` has the stage from before the undo.
  Status RevertUndo(const Indexes& members, Journal journal);
  AgentRequest RequestFor(Step step, std::size_t member, const Decision& decision,
                          const Journal& journal) const;

  AgentPool& agents_;
  const Options& options_;
  const Env& env_;
};

}  // namespace warden::recover
