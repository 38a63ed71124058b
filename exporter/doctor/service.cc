#include "exporter/doctor/service.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "exporter/base/deployment.h"
#include "exporter/base/text.h"
#include "exporter/base/writable.h"
#include "exporter/config/web.h"
#include "exporter/doctor/daemon.h"
#include "exporter/offsite/share.h"

namespace warden::doctor {
namespace {

using RestartReasons = std::vector<std::string>;

constexpr std::size_t kProcessFileBytesMax = 1 << 20;

Result<std::vector<std::string>> ReadProcessList(Files& files, const Files::Path& path,
                                                 char separator) {
  WARDEN_ASSIGN_OR_RETURN(const std::string text, files.ReadAll(path, kProcessFileBytesMax));
  std::vector<std::string> items;
  for (const std::string_view item : Split(text, separator)) {
    if (!item.empty()) items.emplace_back(item);
  }
  return items;
}

// Skips wrappers such as `nice`, which are gone from the running process.
std::vector<std::string> ListServeArguments(std::vector<std::string> command) {
  std::erase(command, "");
  return {std::ranges::find(command, "serve"), command.end()};
}

Status CompareLaunch(const ServiceState& service, Files& files, RestartReasons& reasons) {
  WARDEN_RETURN_IF_ERROR(service.unit.understood);
  const Files::Path process = service.ProcessDirectory();
  WARDEN_ASSIGN_OR_RETURN(const Files::Path binary, files.ReadLink(process / "exe"));
  if (binary.native().ends_with(" (deleted)")) reasons.emplace_back("its binary was replaced");

  WARDEN_ASSIGN_OR_RETURN(const auto command, ReadProcessList(files, process / "cmdline", '\0'));
  const std::vector<std::string> wanted = ListServeArguments(service.unit.launch.command);
  if (!wanted.empty() && ListServeArguments(command) != wanted)
    reasons.emplace_back("its flags have changed");

  WARDEN_ASSIGN_OR_RETURN(const auto variables, ReadProcessList(files, process / "environ", '\0'));
  for (const auto& [name, value] : service.unit.launch.environment) {
    // ARGS holds the flags, and systemd sets STATE_DIRECTORY and the like only since version 240.
    if (name == "ARGS" || name.ends_with("_DIRECTORY")) continue;
    // The value may be a secret, so it is not reported.
    if (std::ranges::count(variables, Join({name, value}, "=")) == 0)
      reasons.push_back(name + " has changed");
  }
  return {};
}

Status CompareGroups(const ServiceState& service, Files& files, RestartReasons& reasons) {
  WARDEN_ASSIGN_OR_RETURN(const Account account, service.ResolveAccount());
  if (account.group == 0) return {};  // systemd does not look up root's other groups
  WARDEN_ASSIGN_OR_RETURN(const auto lines,
                          ReadProcessList(files, service.ProcessDirectory() / "status", '\n'));
  for (const std::string& line : lines) {
    if (!line.starts_with("Groups:")) continue;
    const std::vector<std::string> running = machine::SplitWords(line);
    const auto is_new = [&](unsigned group) {
      return group != account.group && std::ranges::count(running, std::to_string(group)) == 0;
    };
    if (std::ranges::any_of(account.supplementary_groups, is_new))
      reasons.emplace_back("it was added to a group");
  }
  return {};
}

// systemd sets up the mounts at startup, and skips an optional path that did not exist then.
Result<bool> IsWritableOnlyAfterRestart(const ServiceState& service, const Files::Path& directory,
                                        const Env& env) {
  const auto is_stale = std::make_shared<bool>(false);
  const auto compare = [service, directory, is_stale] {
    Files::Path path = ResolvePath(directory);
    while (path.has_relative_path() && MachineFiles().Stat(path).status().code() == Code::kNotFound)
      path = path.parent_path();
    *is_stale = service.FindHidingSetting(path).empty() && service.AllowsWriting(path) &&
                !IsOnReadOnlyDisk(path) &&
                IsOnReadOnlyDisk(service.ProcessDirectory() / "root" / path.relative_path());
    return Status();
  };
  WARDEN_RETURN_IF_ERROR(offsite::AccessShare(directory, compare, env.After(Seconds(5))));
  return *is_stale;
}

bool HasSwitchedTls(const DaemonSetup& daemon) {
  if (!daemon.report.ok() || !daemon.report->serves_tls) return false;
  const auto web = config::LoadWebConfig(daemon.report->web_config_file);
  return web.ok() && web->tls.has_value() != *daemon.report->serves_tls;
}

Findings CheckFilesOfService(const Result<ServiceState>& service,
                             const std::vector<ServicePath>& paths, const Env& env) {
  if (service.status().code() == Code::kNotFound) return {};
  if (!service.ok()) {
    return {{.severity = Severity::kNotChecked,
             .subject = kServiceFilesSubject,
             .found = "cannot read the service's settings: " + service.error().cause()}};
  }
  Findings checks = CheckServiceFiles(*service, paths, env);
  // With cron or a static pod, the unit is installed but root does the work.
  if (service->Property("UnitFileState") == "disabled" && service->Property("SubState") == "dead") {
    for (Finding& check : checks) check.severity = std::min(check.severity, Severity::kNote);
  }
  return checks;
}

// Newer versions of systemd run the service despite that filter, so it matters only if it is down.
Findings CheckSystemCallFilter(const ServiceState& service, Files& files) {
  if (service.Property("SubState") == "running") return {};
  const auto installed = ReadInstalledService(files).IgnoreError("ReadServiceState has read it");
  if (!installed || !installed->has_outdated_filter) return {};
  return {{.severity = Severity::kWarning,
           .subject = "startup",
           .found = "the unit's system call filter keeps the service from starting with older "
                    "versions of systemd, such as RHEL 8's",
           .advice = Remedy(
               "run ", {.command = "init", .arguments = {"--update-service"}, .needs_root = true},
               ", and restart the service")}};
}

std::string AdviseOnRestart(const Result<ServiceState>& service) {
  if (RunsInChartPod()) return "restart the pods with `kubectl rollout restart`";
  if (!service.ok()) return "restart the daemon";
  return service->Property("NeedDaemonReload") == "yes"
             ? "run `sudo systemctl daemon-reload && sudo systemctl restart etcd-warden`"
             : "run `sudo systemctl restart etcd-warden`";
}

}  // namespace

Result<std::vector<std::string>> ListRestartReasons(const ServiceState& service,
                                                    const std::vector<ServicePath>& paths,
                                                    const Env& env) {
  RestartReasons reasons;
  if (service.ProcessDirectory().empty()) return reasons;
  if (service.Property("NeedDaemonReload") == "yes") return RestartReasons{"its unit has changed"};
  WARDEN_RETURN_IF_ERROR(CompareLaunch(service, env.files, reasons));
  WARDEN_RETURN_IF_ERROR(CompareGroups(service, env.files, reasons));
  for (const Credential& each : service.credentials) {
    const Files::Path copy = service.ProcessDirectory() / "root" / each.copy.relative_path();
    WARDEN_ASSIGN_OR_RETURN(const bool is_copied, Exists(env.files, copy));
    if (!is_copied) reasons.push_back("it has no copy of " + each.source.string());
  }
  for (const ServicePath& each : paths) {
    if (!each.is_written()) continue;
    WARDEN_ASSIGN_OR_RETURN(const bool is_stale,
                            IsWritableOnlyAfterRestart(service, each.path, env));
    if (is_stale) reasons.push_back(each.path.string() + " is still read-only in its sandbox");
  }
  return reasons;
}

bool IsReplacedByCron(Files& files, const Files::Path& config_file, const config::Config& config) {
  const auto needs_daemon = [](const config::ClusterConfig& each) {
    return !each.backup || !each.backup->schedules.empty() || each.backup->archive ||
           each.backup->drill;
  };
  if (config.webhook || config.probe || std::ranges::any_of(config.clusters, needs_daemon))
    return false;
  const Files::Path link =
      Files::Path("/etc/systemd/system/multi-user.target.wants") / kServiceName;
  return IsInstalledConfig(config_file) && ReadInstalledService(files).ok() &&
         files.ReadLink(link).status().code() == Code::kNotFound;
}

Findings ExamineServiceFiles(const Files::Path& config_file, const config::ValidConfig& config,
                             const Env& env) {
  return CheckFilesOfService(ReadServiceState(env.files, config_file),
                             ListServicePaths(config_file, config), env);
}

Findings ExamineService(const Files::Path& config_file, const config::ValidConfig& config,
                        const DaemonSetup& daemon, const Env& env) {
  const Result<ServiceState> service = ReadServiceState(env.files, config_file);
  const std::vector<ServicePath> paths = ListServicePaths(config_file, config);
  Findings checks = CheckFilesOfService(service, paths, env);
  // `init` restarts the service itself, and a restart with unusable files would stop it.
  if (!daemon.should_run || WorstOf(checks) == Severity::kError) return checks;

  if (service.ok())
    std::ranges::move(CheckSystemCallFilter(*service, env.files), std::back_inserter(checks));
  if (service.ok() && service->Property("SubState") == "auto-restart") {
    checks.push_back({.severity = Severity::kWarning,
                      .subject = "startup",
                      .found = "the service has exited, and systemd is about to start it again",
                      .advice = "find the cause with `sudo journalctl -u etcd-warden -n 20`"});
  }
  Result<RestartReasons> reasons = RestartReasons();
  if (service.ok()) reasons = ListRestartReasons(*service, paths, env);
  if (!reasons.ok()) {
    checks.push_back({.severity = Severity::kNotChecked,
                      .subject = "restart",
                      .found = "cannot tell whether one is needed: " + reasons.error().cause()});
    reasons = RestartReasons();
  }
  if (HasSwitchedTls(daemon)) reasons->emplace_back("TLS was turned on or off");
  if (reasons->empty()) {
    std::ranges::move(CheckConfigIsLoaded(config, daemon), std::back_inserter(checks));
    return checks;
  }
  checks.push_back({.severity = Severity::kWarning,
                    .subject = "restart",
                    .found = "the daemon needs a restart: " + Join(*reasons, "; "),
                    .advice = AdviseOnRestart(service)});
  return checks;
}

}  // namespace warden::doctor
