#include "exporter/cli/flags/config_flags.h"

#include <algorithm>

#include "exporter/base/deployment.h"
#include "exporter/base/environment.h"
#include "exporter/cli/output/output.h"

namespace warden::cli {

void DeclareConfigFile(CLI::App& app, std::string& file) {
  app.add_option("--config.file", file,
                 std::string("Configuration file; default: $") + setup::kConfigVariable + ", or " +
                     setup::kInstalledConfig)
      ->check([](const std::string& name) {
        if (!name.empty()) return std::string();
        return FormatError({Code::kInvalidArgument, "the name is empty (is a variable not set?)",
                            "specify a file"});
      })
      ->type_name("FILE");
}

Result<std::string> ChooseConfigFile(const std::string& named, Console& console) {
  if (!named.empty()) return named;
  PosixFiles files;
  std::string file = setup::FindConfigFile(files);
  if (file.empty()) return setup::MissingConfigError();
  Note(console, "using " + file);
  return file;
}

void ConfigFlags::Declare(CLI::App& app) {
  destination_ = std::make_shared<DestinationFlags>(app);
  DeclareConfigFile(app, file_);
  app.add_option("--cluster", cluster_, "Cluster name; required if several clusters have backups")
      ->type_name("NAME");
}

bool ConfigFlags::LacksBackups() const {
  if (has_place()) return false;
  PosixFiles files;
  const std::string file = file_.empty() ? setup::FindConfigFile(files) : file_;
  // On a node with the chart's tools, the pod has the configuration.
  if (file.empty()) return GetVariable(kCommandVariable).empty();
  const Result<config::ValidConfig> config = config::Load(file);
  return config.ok() && std::ranges::none_of((*config)->clusters, [&](const auto& each) {
           return each.backup && (cluster_.empty() || each.name == cluster_);
         });
}

Result<config::ValidConfig> ConfigFlags::Load(Console& console) const {
  if (has_place()) return destination_->Load(console);
  WARDEN_ASSIGN_OR_RETURN(chosen_file_,
                          ChooseConfigFile(chosen_file_.empty() ? file_ : chosen_file_, console));
  Result<config::ValidConfig> config = config::Load(chosen_file_);
  if (config.ok() || !file_.empty()) return config;
  return config.error().AndRemedy(
      "to read backups without this configuration, use a snapshot file or --destination URL with "
      "--key-file");
}

}  // namespace warden::cli
