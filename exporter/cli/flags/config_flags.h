// Declares --config.file and --cluster, and falls back to the default configuration file.
#pragma once

#include <CLI/App.hpp>
#include <memory>
#include <string>
#include <utility>

#include "exporter/base/result.h"
#include "exporter/cli/flags/destination_flags.h"
#include "exporter/cli/output/console.h"
#include "exporter/config/config.h"
#include "exporter/setup/target.h"

namespace warden::cli {

// Declares --config.file.
void DeclareConfigFile(CLI::App& app, std::string& file);

// Returns `named` if it is not empty. Otherwise returns the default file and prints its name, or
// fails with kInvalidArgument if there is none.
Result<std::string> ChooseConfigFile(const std::string& named, Console& console);

using setup::ChooseCluster;

// Loads the configuration for commands that work on backups.
class ConfigFlags {
 public:
  ConfigFlags() = default;
  ConfigFlags(std::string file, std::string cluster,
              std::shared_ptr<DestinationFlags> destination = nullptr)
      : file_(std::move(file)),
        cluster_(std::move(cluster)),
        destination_(std::move(destination)) {}

  void Declare(CLI::App& app);
  const std::string& cluster() const { return cluster_; }
  // Whether one of the flags is given, or Load was called.
  bool is_used() const {
    return !file_.empty() || !cluster_.empty() || !chosen_file_.empty() || has_place();
  }
  // Whether --destination replaces the configuration.
  bool has_place() const { return destination_ != nullptr && destination_->given(); }
  // Whether it is certain that the cluster has no backups: there is no configuration, or it has no
  // backup section.
  bool LacksBackups() const;
  // Forwards to DestinationFlags::KeepSnapshots. Call it after Declare.
  void KeepSnapshots() const { destination_->KeepSnapshots(); }
  // Returns the errors of ChooseConfigFile and config::Load. Prints the chosen file only once.
  Result<config::ValidConfig> Load(Console& console) const;
  const std::string& loaded_file() const { return chosen_file_; }

 private:
  std::string file_;
  std::string cluster_;
  std::shared_ptr<DestinationFlags> destination_;
  mutable std::string chosen_file_;
};

}  // namespace warden::cli
