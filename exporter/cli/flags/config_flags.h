// The flags --config.file and --cluster, and the file that is used without them.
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

// Returns `named`, or else the default file, and then prints this choice. kInvalidArgument: there
// is no default file.
Result<std::string> ChooseConfigFile(const std::string& named, Console& console);

using setup::ChooseCluster;

// For commands that need the backups of a configuration.
class ConfigFlags {
 public:
  ConfigFlags() = default;
  ConfigFlags(std::string file, std::string cluster,
              std::shared_ptr<DestinationFlags> place = nullptr)
      : file_(std::move(file)), cluster_(std::move(cluster)), place_(std::move(place)) {}

  void Declare(CLI::App& app);
  const std::string& cluster() const { return cluster_; }
  // Whether one of the flags is given, or Load was called.
  bool is_used() const {
    return !file_.empty() || !cluster_.empty() || !chosen_.empty() || has_place();
  }
  // Whether --destination replaces the configuration.
  bool has_place() const { return place_ != nullptr && place_->given(); }
  // As DestinationFlags::KeepSnapshots. Call it after Declare.
  void KeepSnapshots() const { place_->KeepSnapshots(); }
  // Fails as ChooseConfigFile and config::Load. Prints the choice only once.
  Result<config::ValidConfig> Load(Console& console) const;
  const std::string& loaded_file() const { return chosen_; }

 private:
  std::string file_;
  std::string cluster_;
  std::shared_ptr<DestinationFlags> place_;
  mutable std::string chosen_;
};

}  // namespace warden::cli
