#include "exporter/cli/flags/connection.h"

#include <algorithm>

#include "exporter/base/text.h"
#include "exporter/cli/flags/config_flags.h"
#include "exporter/cli/output/command_printer.h"
#include "exporter/config/spelling.h"

namespace warden::cli {
namespace {

// etcdctl takes fractions, such as 1.5s.
Result<Milliseconds> ParseGoDuration(const std::string& text) {
  const std::string intended = config::IntendedDuration(text);
  return ParseDuration(text.find('.') == std::string::npos ? text : intended);
}

}  // namespace

void ConnectionFlags::Declare(CLI::App& app, const std::string& default_timeout,
                              ConnectionStyle style) {
  style_ = style;
  place_ = std::make_shared<DestinationFlags>(app);
  timeout_ = default_timeout;
  endpoints_.Declare(app);
  app.add_option(style.limits_requests ? "--command-timeout" : "--timeout,--command-timeout",
                 timeout_,
                 style.limits_requests ? "Timeout for each etcd request"
                                       : "Timeout for the command, such as 30s or 5m")
      ->envname("ETCDCTL_COMMAND_TIMEOUT")
      ->type_name("DURATION")
      ->capture_default_str();
  app.add_option("--dial-timeout", dial_timeout_, "Ignored; accepted for etcdctl compatibility")
      ->envname("ETCDCTL_DIAL_TIMEOUT")
      ->type_name("DURATION")
      ->capture_default_str();
  DeclareConfigFile(app, config_file_);
  if (style.has_all_members) {
    app.add_flag("--cluster", cluster_,
                 "Use all members of the cluster, as in etcdctl; a NAME can follow");
  } else {
    app.add_option("--cluster", cluster_, "Cluster name; required if several are configured")
        ->type_name("NAME");
  }
  AcceptEtcdctlFlags(app);
}

std::string ConnectionFlags::cluster() const {
  return style_.has_all_members && (cluster_ == "true" || cluster_ == "false") ? "" : cluster_;
}

void ConnectionFlags::DeclareWorkload(CLI::App& app, bool has_helpers) {
  CLI::Option* target =
      app.add_option("workload", workload_, "The etcd StatefulSet, or any member's container")
          ->type_name("statefulset/NAME|container/NAME");
  const auto add = [&](const char* name, std::string& value, const char* type, const char* help) {
    app.add_option(name, value, help)->type_name(type)->needs(target);
  };
  add("-n,--namespace", pods_.namespace_name, "NAME", "Namespace of the StatefulSet");
  add("--context", pods_.context, "NAME", "kubectl context to use");
  add("--kubeconfig", pods_.kubeconfig, "FILE", "kubeconfig file to use");
  if (!has_helpers) return;
  add("--image", pods_.image, "IMAGE",
      "Image for helper pods; default: the image of the etcd-warden pod in the namespace");
  app.add_flag("--accept-prestop-hook", pods_.accepts_stop_hook,
               "Stop healthy pods even though their preStop hook will run")
      ->needs(target);
}

Status ConnectionFlags::ParseWorkload(setup::TargetFlags& flags) const {
  if (workload_.empty()) return {};
  const std::size_t slash = std::min(workload_.find('/'), workload_.size());
  const std::string kind = ToLower(workload_.substr(0, std::min(slash, workload_.find('.'))));
  const std::string name = workload_.substr(std::min(slash + 1, workload_.size()));
  const bool is_set = kind == "statefulset" || kind == "statefulsets" || kind == "sts";
  if (name.empty() || !HasOnly(name, "._-") || (!is_set && kind != "container")) {
    return {Code::kInvalidArgument, workload_ + " cannot be used",
            "write statefulset/NAME or container/NAME"};
  }
  if (is_set) {
    flags.stateful_set = pods_;
    flags.stateful_set.name = name;
  } else {
    flags.container = name;
  }
  return {};
}

Result<ConnectionFlags::Target> ConnectionFlags::Resolve(const Clock& clock, Console& console,
                                                         const setup::TargetScope& scope) const {
  setup::TargetFlags flags = endpoints_.Read();
  flags.scope = scope;
  flags.config_file = config_file_;
  flags.cluster = cluster();
  WARDEN_RETURN_IF_ERROR(ParseWorkload(flags));
  WARDEN_ASSIGN_OR_RETURN(const Milliseconds timeout, Timeout());
  std::vector<std::string> destination_arguments;
  if (place_->given()) {
    WARDEN_ASSIGN_OR_RETURN(const config::ValidConfig saved, place_->Load(console));
    flags.destination = saved->clusters.front();
    destination_arguments = place_->Arguments();
  }
  PosixFiles files;
  WARDEN_ASSIGN_OR_RETURN(const setup::Target chosen,
                          ResolveTarget(flags, setup::FindConfigFile(files), clock, console));
  if (chosen.workload && workload_.empty())
    console.printer = NameContainer(console.printer, chosen.workload->Name());
  const Deadline deadline{.at = clock.Steady() + timeout, .stop = {}};
  return Target{chosen, etcd::OptionsOf(chosen.cluster), deadline, timeout, destination_arguments};
}

Result<Milliseconds> ConnectionFlags::Timeout() const {
  WARDEN_RETURN_IF_ERROR(ParseGoDuration(dial_timeout_).status().WithContext("--dial-timeout"));
  const std::string flag =
      style_.limits_requests ? "--command-timeout" : "--timeout or --command-timeout";
  WARDEN_ASSIGN_OR_RETURN(const Milliseconds timeout, ParseGoDuration(timeout_).WithContext(flag));
  if (timeout.count() > 0) return timeout;
  return Status(Code::kInvalidArgument, flag + ": must be more than 0");
}

}  // namespace warden::cli
