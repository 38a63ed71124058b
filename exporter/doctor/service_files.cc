#include "exporter/doctor/service_files.h"

#include <fmt/core.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "exporter/base/service_manager.h"
#include "exporter/base/shell_word.h"
#include "exporter/base/writable.h"
#include "exporter/config/web.h"
#include "exporter/config/yaml.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/doctor/running_daemon.h"
#include "exporter/offsite/share.h"

namespace warden::doctor {
namespace {

using PathUse = ServicePath::Use;

constexpr Seconds kServicePathTimeout{5};

// Settings are recognized by their key, so that a new `*_file` key is checked without a change
// here.
void CollectFileSettings(const config::TreeNode& node, const Files::Path& directory,
                         std::vector<ServicePath>& paths) {
  for (const config::TreeNode& child : node.children) {
    CollectFileSettings(child, directory, paths);
    const bool is_file = child.key.ends_with("_file") || child.key == "rclone_config";
    if (!is_file || child.text.empty()) continue;
    ServicePath path{(directory / child.text).lexically_normal(),
                     node.key == "tls" ? PathUse::kEtcdTls : PathUse::kRead};
    if (std::ranges::count(paths, path) == 0) paths.push_back(std::move(path));
  }
}

bool IsCopiedBySystemd(const ServiceState& service, const ServicePath& file) {
  if (datadir::IsWithin(file.path, Files::Path("/run/credentials") / kServiceName)) return true;
  return std::ranges::any_of(service.credentials, [&](const Credential& each) {
    return each.copy == file.path ||
           (file.use == PathUse::kEtcdTls && each.copy.filename() == CredentialName(file.path));
  });
}

std::string AdviseUnitSetting(const std::string& setting) {
  return "run `sudo systemctl edit etcd-warden`, add `" + setting +
         "` under [Service], and restart the service";
}

Status CheckSandboxAllows(const ServiceState& service, const ServicePath& file) {
  const Files::Path resolved = ResolvePath(file.path);
  std::string setting = service.FindHidingSetting(file.path);
  if (setting.empty()) setting = service.FindHidingSetting(resolved);
  // Scratch files do not need to outlive the service.
  if (setting == "PrivateTmp" && file.use == PathUse::kScratch) return {};
  if (!setting.empty()) {
    return {Code::kPermissionDenied,
            fmt::format("{}= hides {} from the service", setting, resolved.string()),
            file.is_written() ? "use a directory elsewhere, such as under /mnt or /srv"
                              : "move the file to /etc/etcd-warden, and update its path"};
  }
  if (!file.is_written() || service.AllowsWriting(resolved)) return {};
  return {Code::kPermissionDenied, file.path.string() + " is read-only in the service's sandbox",
          AdviseUnitSetting("ReadWritePaths=-" + ShellWord(resolved.string()))};
}

std::string AdviseOnUnreadableFile(const ServicePath& file, const std::string& group) {
  const std::string path = ShellWord(file.path.string());
  // Files elsewhere may belong to etcd, which could lose access if their group changed.
  if (datadir::IsWithin(ResolvePath(file.path), Files::Path(kInstalledConfig).parent_path())) {
    if (MachineFiles().Stat(file.path).status().Is(kAccessDenied))
      return "give the group " + group + " access to the directories above that file";
    return fmt::format("run `sudo chgrp {0} {1} && sudo chmod 640 {1}`", group, path);
  }
  if (file.use == PathUse::kEtcdTls) {
    return AdviseUnitSetting(
        fmt::format("LoadCredential={}:{}", CredentialName(file.path), file.path.string()));
  }
  return fmt::format(
      "copy it with `sudo install -m 640 -g {} {} /etc/etcd-warden/`, and update its path", group,
      path);
}

// Runs with the service's permissions.
Status CheckPermissionsAllow(const ServiceState& service, const Account& account,
                             const ServicePath& file) {
  if (!file.is_written()) {
    // The configuration's own checks report missing and invalid files.
    if (!MachineFiles().Open(file.path).status().Is(kAccessDenied)) return {};
    const std::string& group = service.unit.group;
    return {Code::kPermissionDenied, "the service cannot read " + file.path.string(),
            AdviseOnUnreadableFile(file, group.empty() ? std::to_string(account.group) : group)};
  }
  // CheckDestinations tries an upload, and knows that other hosts may share the directory.
  if (file.use == PathUse::kDestination || service.Manages(ResolvePath(file.path))) return {};
  if (!CheckWritable(file.path).Is(kAccessDenied)) return {};
  return {Code::kPermissionDenied, "the service cannot write to " + file.path.string(),
          "create the directory if necessary, and make the service's user its owner"};
}

Finding DescribeServiceFile(Severity severity, const Status& problem) {
  return {.severity = severity,
          .subject = kServiceFilesSubject,
          .found = problem.cause(),
          .advice = problem.remedy()};
}

Finding ReportUncheckedAccess(const Status& reason) {
  return DescribeServiceFile(Severity::kNotChecked,
                             reason.WithContext("cannot check the service's access to its files"));
}

Findings AddWebConfigPaths(const ServiceState& service, std::vector<ServicePath>& paths) {
  const Files::Path file = service.WebConfigFile();
  if (file.empty()) return {};
  const Result<config::WebConfig> web = config::LoadWebConfig(file);
  if (web.ok()) {
    for (const Files::Path& each : web->files) paths.push_back({each});
    return {};
  }
  // It may refer to systemd's copies, which do not exist before the service starts.
  const bool lacks_copies = std::ranges::any_of(service.credentials, [](const Credential& each) {
    return MachineFiles().Stat(each.copy).status().code() == Code::kNotFound;
  });
  if (lacks_copies || web.error().Is(kAccessDenied)) return {ReportUncheckedAccess(web.error())};
  return {DescribeServiceFile(
      Severity::kError, web.error().AndRemedy("correct this before you restart the service"))};
}

}  // namespace

std::vector<ServicePath> ListServicePaths(const Files::Path& config_file,
                                          const config::ValidConfig& config) {
  const Files::Path file = std::filesystem::absolute(config_file);
  std::vector<ServicePath> paths = {{file}};
  config::Problems problems;
  if (const auto tree = config::ReadYaml(config.text(), problems))
    CollectFileSettings(*tree, file.parent_path(), paths);
  for (const config::ClusterConfig& cluster : config->clusters) {
    if (!cluster.backup) continue;
    const config::BackupConfig& backup = *cluster.backup;
    paths.push_back({backup.directory, PathUse::kBackups});
    // Drills without a schedule are run only by commands.
    if (backup.drill && backup.drill->schedule && !backup.drill->scratch.empty())
      paths.push_back({backup.drill->scratch, PathUse::kScratch});
    for (const config::DestinationConfig& each : backup.destinations) {
      if (each.remote.starts_with('/')) paths.push_back({each.remote, PathUse::kDestination});
    }
  }
  return paths;
}

Findings CheckServiceFiles(const ServiceState& service, std::vector<ServicePath> paths,
                           const Env& env) {
  if (const Status known = service.CheckIsPredictable(); !known.ok())
    return {ReportUncheckedAccess(known)};
  const Result<Account> account = service.ResolveAccount();
  if (!account.ok()) return {ReportUncheckedAccess(account.error())};

  Findings checks = AddWebConfigPaths(service, paths);
  for (const ServicePath& file : paths) {
    if (IsCopiedBySystemd(service, file)) continue;
    // Captures copies, because the thread is abandoned if a share hangs.
    const auto problem = std::make_shared<Status>();
    const auto inspect = [service, account, file, problem]() -> Status {
      *problem = CheckSandboxAllows(service, file);
      if (!problem->ok()) return {};
      return RunWithFileAccessOf(
          *account, [&] { *problem = CheckPermissionsAllow(service, *account, file); });
    };
    const Status checked = offsite::AccessShare(file.path, inspect, env.After(kServicePathTimeout));
    if (!checked.ok()) {
      checks.push_back(ReportUncheckedAccess(checked));
      break;
    }
    if (!problem->ok()) checks.push_back(DescribeServiceFile(Severity::kError, *problem));
  }
  return checks;
}

}  // namespace warden::doctor
