// The wishes of the operator.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "exporter/config/config.h"
#include "exporter/recovery_point/recovery_point.h"
#include "exporter/restore/run/plan.h"

namespace warden::recover {

struct Options {
  config::ClusterConfig cluster = {};
  bool is_cluster_named = false;  // by flags or a configuration, and not found on this machine

  std::map<std::string, std::string> hosts = {};  // the targets of ssh, by the names of members
  std::vector<std::string> gone = {};
  std::string ssh_config = {};

  // The state to restore. Without a source and a target, the recovery chooses.
  recovery_point::Request source = {};
  std::string from_member = {};
  std::optional<restore::Plan> plan = {};  // replaces these two; its snapshot is on this machine

  std::vector<std::string> ignored = {};  // checks of the preflight
  Milliseconds timeout{600'000};          // of each step that waits
  bool is_preview = false;
  // Takes a backup into the catalogue, and returns its id. If it is empty or fails, a member saves
  // a snapshot instead.
  std::function<Result<std::string>()> take_backup = {};

  bool names_state() const { return plan || !source.source.empty() || source.target.given(); }
};

using Tools = recovery_point::Tools;

}  // namespace warden::recover
