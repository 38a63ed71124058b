// Executes the kStart and kReplace strategies, and the steps that follow any recovery.
#pragma once

#include "exporter/recover/agent_pool.h"
#include "exporter/recover/decide.h"

namespace warden::recover {

// Starts `decision.to_start`, then replaces `decision.to_replace` one at a time. Fails if a member
// does not come up or the hashes differ. If hashes cannot be compared, it only prints a risk.
// Returns the index of a working member.
Result<std::size_t> ExecuteRepair(AgentPool& agents, const Decision& decision,
                                  const Options& options, const Env& env);

// Waits until a linearizable read succeeds through the member, and prints why it does not. If etcd
// exits instead, the error has the cause from its log, and the failed start is recorded for the
// next recovery.
Status AwaitMember(AgentPool& agents, std::size_t index, SteadyTime end, const Env& env);
// The same for several members, as a stage of its own.
Status AwaitMembers(AgentPool& agents, const Indexes& members, Milliseconds limit, const Env& env);

// The evidence for exit code 0: the member has a quorum and no problem that would block writes,
// such as an alarm, and no inspected host serves another cluster.
Status CheckNoProblemRemains(AgentPool& agents, std::size_t member, const Env& env);

// Calls `take_backup`. If that is unset or fails, saves a snapshot on the member's host.
Status TakeBackup(AgentPool& agents, std::size_t member,
                  const std::function<Result<std::string>()>& take_backup,
                  const CommandPrinter& printer);

}  // namespace warden::recover
