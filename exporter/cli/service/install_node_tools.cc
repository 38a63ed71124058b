// `install-node-tools`: run by the chart's init container.
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "exporter/cli/command.h"
#include "exporter/cli/output/output.h"
#include "exporter/config/destinations.h"
#include "exporter/setup/node_tools.h"
#include "exporter/setup/rclone_settings.h"

namespace warden::cli {
namespace {

struct NodeToolsFlags {
  std::string directory;
  std::string destination;
  std::vector<std::pair<std::string, std::string>> storage;
};

Status RunInstallNodeTools(const NodeToolsFlags& flags) {
  if (!flags.directory.starts_with('/'))
    return {Code::kInvalidArgument, "the directory is relative", "use an absolute path"};
  WARDEN_RETURN_IF_ERROR(config::CheckNoCredentials(flags.destination));
  setup::AccessSources sources{.remote = flags.destination, .variables = CurrentVariables()};
  for (const auto& [name, value] : flags.storage) {
    const Status set =
        config::SetStorageValue(config::SchemeOf(sources.remote), name, value, sources.chosen);
    WARDEN_RETURN_IF_ERROR(set.WithContext("--storage " + name));
  }

  PosixFiles files(PosixFiles::NewFiles::kOfCaller);
  setup::NodeToolsOptions options{.directory = flags.directory, .destination = flags.destination};
  WARDEN_ASSIGN_OR_RETURN(options.storage, setup::ResolvePortable(files, sources));
  return setup::InstallNodeTools(files, options);
}

}  // namespace

Run DeclareInstallNodeTools(CLI::App& app) {
  auto flags = std::make_shared<NodeToolsFlags>();
  app.add_option("directory", flags->directory, "Directory on the node")
      ->type_name("DIR")
      ->required();
  app.add_option("--destination", flags->destination, "Off-site storage to recover from")
      ->type_name("URL");
  app.add_option("--storage", flags->storage, "Storage setting")->type_name("KEY VALUE");
  return [flags](Console& console) -> int {
    const Status installed = RunInstallNodeTools(*flags);
    if (installed.ok()) return kSuccess;
    return FailOnFlags(console, installed.AndRemedy("to start the pod without the recovery tools, "
                                                    "set the nodeTools.enabled value to false"));
  };
}

}  // namespace warden::cli
