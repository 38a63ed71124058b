// Runs the tasks in store.h periodically in the daemon.
#pragma once

#include <functional>
#include <utility>

#include "exporter/base/background.h"
#include "exporter/base/env.h"
#include "exporter/config/config.h"

namespace warden::host_files {

class Keeper {
 public:
  // `cluster` outlives the keeper. `on_stored` is called after each new version.
  Keeper(const config::ClusterConfig& cluster, Env env, std::function<void()> on_stored)
      : cluster_(cluster), env_(std::move(env)), on_stored_(std::move(on_stored)) {}

  // Does nothing without a `backup.files` section.
  void Start(const std::stop_token& stop);

 private:
  Status Poll();

  const config::ClusterConfig& cluster_;
  const Env env_;
  const std::function<void()> on_stored_;
  SteadyTime next_maintenance_{};
  SteadyTime next_record_{};
  Code logged_ = Code::kOk;
  Background thread_;
};

}  // namespace warden::host_files
