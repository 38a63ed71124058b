// The flags that select a cluster: etcdctl's, a configuration file, a destination or a workload.
// setup/choose_target.h decides what they mean together.
#pragma once

#include <CLI/App.hpp>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "exporter/base/clock.h"
#include "exporter/base/result.h"
#include "exporter/cli/flags/config_flags.h"
#include "exporter/cli/flags/endpoint_flags.h"
#include "exporter/cli/output/console.h"
#include "exporter/cli/output/output.h"
#include "exporter/config/config.h"
#include "exporter/etcd/cluster.h"

namespace warden::cli {

struct ConnectionStyle {
  // --command-timeout limits each request. Otherwise it limits the command, and is also --timeout.
  bool limits_requests = false;
  // --cluster without a value means all members, as with etcdctl.
  bool has_all_members = false;
};

class ConnectionFlags {
 public:
  // Declares the flags; the object outlives the parsing. `default_timeout` is that of
  // --command-timeout.
  void Declare(CLI::App& app, const std::string& default_timeout, ConnectionStyle style = {});

  // Declares statefulset/NAME|container/NAME. A command that `has_helpers` also takes --image.
  void DeclareWorkload(CLI::App& app, bool has_helpers);

  struct Target : setup::Target {
    etcd::ClusterOptions options;
    Deadline deadline;
    Milliseconds timeout{};  // the value of --command-timeout
    // --destination and --key-file with their values, if they replace the configuration.
    std::vector<std::string> destination_arguments = {};
  };
  // Runs discovery, so call it once. kInvalidArgument: the flags contradict each other, name
  // unusable files, or leave several choices.
  Result<Target> Resolve(const Clock& clock, Console& console,
                         const setup::TargetScope& scope = {}) const;

  std::string cluster() const;  // the name that --cluster gives; may be empty
  ConfigFlags config() const { return {config_file_, cluster(), place_}; }
  bool wants_all_members() const {
    return style_.has_all_members && !cluster_.empty() && cluster_ != "false";
  }

 private:
  Result<Milliseconds> Timeout() const;
  Status ParseWorkload(setup::TargetFlags& flags) const;

  ConnectionStyle style_;
  std::shared_ptr<DestinationFlags> place_;
  EndpointFlags endpoints_;
  std::string timeout_;
  std::string dial_timeout_ = "2s";
  std::string config_file_;
  std::string cluster_;
  std::string workload_;
  workload::StatefulSetOptions pods_;
};

// A command that dials: `body` is given what its flags, in their member `connection`, resolve to;
// flags that do not end it with kUsage and the reason.
template <typename Flags>
std::function<int(Console&)> OnTarget(
    std::shared_ptr<Flags> flags,
    int (*body)(Console&, const Flags&, const Clock&, const ConnectionFlags::Target&),
    setup::IfConfigDenied if_denied = setup::IfConfigDenied::kFail) {
  return [flags = std::move(flags), body, if_denied](Console& console) {
    const SystemClock clock;
    const Result<ConnectionFlags::Target> target =
        flags->connection.Resolve(clock, console, {.if_denied = if_denied});
    if (!target.ok()) return Fail(console, kUsage, target.error());
    return body(console, *flags, clock, *target);
  };
}

}  // namespace warden::cli
