#include "exporter/recover/backup_setup.h"

#include "exporter/base/text.h"

namespace warden::recover {

NextStep SuggestBackupSetup(std::string_view workload,
                            const std::vector<std::string>& destination_arguments,
                            std::optional<std::uint64_t> replaced_cluster) {
  // `init` would install a service on the operator's machine, which may not reach the pods.
  if (workload.starts_with("statefulset/")) {
    const Invocation help{.command = "help", .arguments = {"statefulset"}};
    return {.text = Remedy("Install the chart again, with this destination and key: ", help)};
  }
  Invocation init{.command = "init", .arguments = destination_arguments, .needs_root = true};
  if (replaced_cluster) {
    init.arguments.insert(init.arguments.end(),
                          {"--adopt", "--replaces", FormatId(*replaced_cluster)});
  }
  return {.text = "Set up the backups again: ", .command = FormatInvocation(init)};
}

}  // namespace warden::recover
