#include "exporter/recover/backup_setup.h"

#include "exporter/backup/catalogue.h"
#include "exporter/base/deployment.h"
#include "exporter/base/text.h"
#include "exporter/machine/installed.h"

namespace warden::recover {
namespace {

// The existing paths that match `directory`/*/`name`.
Result<std::vector<Files::Path>> FindInSubdirectories(Files& files, const Files::Path& directory,
                                                      std::string_view name) {
  std::vector<Files::Path> found;
  WARDEN_ASSIGN_OR_RETURN(const auto entries, IfPresent(files.List(directory)));
  if (!entries) return found;
  for (const DirectoryEntry& entry : *entries) {
    if (!entry.is_directory) continue;
    const Files::Path path = directory / entry.name / name;
    WARDEN_ASSIGN_OR_RETURN(const bool exists, Exists(files, path));
    if (exists) found.push_back(path);
  }
  return found;
}

}  // namespace

Result<bool> HasOtherDaemon(Files& files) {
  WARDEN_ASSIGN_OR_RETURN(const auto locks,
                          FindInSubdirectories(files, "/var/lib/etcd-warden", backup::kLockName));
  for (const Files::Path& lock : locks) {
    WARDEN_ASSIGN_OR_RETURN(const auto service, machine::FindAccount(files, "etcd-warden", ""));
    WARDEN_ASSIGN_OR_RETURN(const FileOwner owner, files.Owner(lock));
    if (service && service->user == owner.user) continue;
    WARDEN_ASSIGN_OR_RETURN(const bool is_locked, files.IsLocked(lock));
    if (is_locked) return true;
    // After an outage the pod may not be running yet, but the kubelet keeps its directory.
    WARDEN_ASSIGN_OR_RETURN(const auto pods, FindInSubdirectories(files, "/var/lib/kubelet/pods",
                                                                  "containers/etcd-warden"));
    if (!pods.empty()) return true;
  }
  return false;
}

NextStep SuggestBackupSetup(Files& files, std::string_view workload,
                            const std::vector<std::string>& destination_arguments,
                            std::optional<std::uint64_t> replaced_cluster) {
  // `init` would install a service on the operator's host, which may not reach the pods.
  if (workload.starts_with("statefulset/")) {
    const Invocation help{.command = "help", .arguments = {"statefulset"}};
    return {.text = Remedy("Install the chart again, with this destination and key: ", help)};
  }
  const bool is_node_tool = !GetVariable(kCommandVariable).empty();
  if (is_node_tool ||
      HasOtherDaemon(files).IgnoreError("`init` repeats the check").value_or(false)) {
    const Invocation help{.command = "help", .arguments = {"kubernetes"}};
    return {.text =
                Remedy("This node already has an etcd-warden, such as the chart's pod. It resumes "
                       "backups automatically, unless all members have new addresses. See ",
                       help)};
  }
  Invocation init{.command = "init", .arguments = destination_arguments, .needs_root = true};
  if (replaced_cluster) {
    init.arguments.insert(init.arguments.end(),
                          {"--adopt", "--replaces", FormatId(*replaced_cluster)});
  }
  return {.text = "Set up the backups again: ", .command = FormatInvocation(init)};
}

}  // namespace warden::recover
