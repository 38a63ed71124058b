// Tells the backup directories, on this host or in the daemons' pods or containers, what a recovery
// does. A failure is printed as a risk, because it must not stop the recovery.
#pragma once

#include <string>

#include "exporter/recover/agent_pool.h"
#include "exporter/recover/options.h"

namespace warden::recover {

// The references must outlive the object.
class BackupRecords {
 public:
  BackupRecords(AgentPool& agents, const Options& options, const Env& env)
      : agents_(agents), options_(options), env_(env) {}

  // Keeps the plan's backup from retention, so that the restore can be repeated.
  void PinSource(const restore::Plan& plan);
  void RecordRestore(const restore::Plan& plan);
  void RecordUndo(const restore::Plan& plan);

 private:
  void PrintRisk(const std::string& what, const Status& failure);

  AgentPool& agents_;
  const Options& options_;
  const Env& env_;
};

}  // namespace warden::recover
