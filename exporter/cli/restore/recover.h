// The SSH flags and the recovery flow, shared by the commands that act on all members.
#pragma once

#include <CLI/App.hpp>
#include <functional>
#include <string>
#include <vector>

#include "exporter/cli/flags/connection.h"
#include "exporter/cli/output/output.h"
#include "exporter/recover/options.h"

namespace warden::cli {

class SshFlags {
 public:
  // This object must stay alive until `app` has been parsed. If `needed` is set, the SSH flags
  // require that flag.
  void Declare(CLI::App& app, CLI::Option* needed = nullptr);
  // Returns the recovery options for the target's cluster. kInvalidArgument means a usage error.
  Result<recover::Options> Read(const ConnectionFlags::Target& target) const;
  std::vector<std::string> NamedMembers() const;
  bool given() const { return !hosts_.empty() || !config_.empty(); }

 private:
  std::vector<std::string> hosts_;
  std::string config_;
};

// Connects to the etcd-warden next to the workload, if there is one. `env` outlives the options.
void FindDaemon(recover::Options& options, const Env& env);

struct RecoverCommandOptions {
  Format format = Format::kTable;
  bool is_undo = false;
  bool asks = true;
  std::string report = {};  // empty: a new file in the current directory
};

// Inspects the cluster, prints the plan, asks for confirmation, executes the plan and writes the
// report. Returns the exit code.
int RunRecovery(Console& console, recover::Options requested, const ConnectionFlags::Target& target,
                const RecoverCommandOptions& command_options);

// The --all-members flag of `restore run` and `restore undo`. The cluster comes from the plan, or
// is discovered as for a command without flags.
class AllMembersFlags {
 public:
  // `excluded` lists the command's flags that apply to a single host.
  void Declare(CLI::App& app, const std::vector<std::string>& excluded);
  bool given() const { return given_; }
  // `complete` adds the other flags of the command to the options.
  int Run(Console& console, const RecoverCommandOptions& command_options,
          const std::function<Status(recover::Options&)>& complete) const;

 private:
  bool given_ = false;
  SshFlags ssh_;
};

}  // namespace warden::cli
