#include "exporter/setup/service_plan.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "exporter/base/deployment.h"
#include "exporter/base/number.h"
#include "exporter/base/service_manager.h"
#include "exporter/base/text.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/doctor/installed_service.h"
#include "exporter/drill/programs.h"
#include "exporter/machine/installed.h"
#include "exporter/machine/processes.h"
#include "exporter/recover/backup_setup.h"
#include "exporter/setup/files_service.h"
#include "exporter/setup/shipped.h"
#include "exporter/setup/target.h"

namespace warden::setup {
namespace {

using Path = Files::Path;

constexpr std::size_t kExecutableBytesMax = 1 << 30;
constexpr const char* kInstalledBinary = "/usr/local/bin/etcd-warden";
constexpr const char* kUnitFile = "/etc/systemd/system/etcd-warden.service";
// The first versions of systemd with LoadCredential=, and with @system-service. Without that group,
// the unit's filter forbids nearly every system call.
constexpr int kSystemdWithCredentials = 247;
constexpr int kOldestSystemd = 239;

std::string FormatCredentials(const std::set<Path>& paths) {
  std::string text;
  for (const Path& path : paths)
    text += "LoadCredential=" + CredentialName(path) + ":" + path.string() + "\n";
  return text;
}

// Does the same as LoadCredential=, which an older systemd ignores.
std::string FormatCopyCommands(const std::set<Path>& paths) {
  const std::string directory = "/run/etcd-warden";
  std::string text = "RuntimeDirectory=etcd-warden\nRuntimeDirectoryMode=0700\n";
  text += "Environment=CREDENTIALS_DIRECTORY=" + directory + "\n";
  for (const Path& path : paths) {
    text += Join({"ExecStartPre=+/usr/bin/install -T -m 0400 -o", kServiceUser, path.string(),
                  (Path(directory) / CredentialName(path)).string() + "\n"},
                 " ");
  }
  return text;
}

// The settings that give the service copies of the TLS files. Empty if there are none.
std::string FormatTlsUnitSettings(const config::TlsConfig& tls, std::optional<int> version) {
  std::set<Path> paths;
  for (const Path& file : {tls.ca_file, tls.cert_file, tls.key_file}) {
    if (!file.empty()) paths.insert(datadir::Shortest(std::filesystem::absolute(file)));
  }
  if (paths.empty()) return "";
  const bool has_credentials = version && *version >= kSystemdWithCredentials;
  return "# systemd copies these files at each start. A renewal restarts the service.\n" +
         (has_credentials ? FormatCredentials(paths) : FormatCopyCommands(paths)) +
         "# systemd 252 hides the copies from `check-config`, so only the daemon checks a reload.\n"
         "ExecReload=\n"
         "ExecReload=/bin/sh -c 'kill -HUP \"$MAINPID\"'\n";
}

// Returns a drop-in with the settings in `text`, and write access to the data directories outside
// of the state directory. Empty if neither is needed.
std::string FormatDropIn(std::string text, const Installation& plan) {
  for (const Path& directory : plan.data_directories) {
    if (datadir::IsWithin(directory, kStateDirectory)) continue;
    // With the dash, the service also starts while the disk is not mounted.
    text += "ReadWritePaths=-" + directory.string() + "\n";
  }
  return text.empty() ? text : "[Service]\n" + text;
}

bool IsInSystemdPath(const Path& executable) {
  return std::ranges::any_of(
      std::array{"/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin"},
      [&](const char* directory) {
        std::error_code missing;
        return std::filesystem::equivalent(executable, Path(directory) / "etcd", missing);
      });
}

// The service cannot see other users' processes or container images, so its drills get a copy of
// the member's etcd binary.
Status PlanEtcdCopy(Files& files, const config::ClusterConfig& cluster, Installation& plan) {
  const auto is_endpoint = [&](const std::string& url) {
    return std::ranges::count(cluster.endpoints, url, &config::Endpoint::url) > 0;
  };
  const machine::EditedTexts none;
  WARDEN_ASSIGN_OR_RETURN(const auto installed,
                          machine::FindInstalled(files, machine::ThisMachine()));
  for (const machine::InstalledEtcd& etcd : installed) {
    const bool is_member = std::ranges::any_of(etcd.client_urls, is_endpoint) ||
                           std::ranges::any_of(etcd.listen_client_urls, is_endpoint);
    if (etcd.is_hint || !is_member) continue;
    const Path executable = machine::FindRunningBinary({files, none}, etcd.data_dir);
    if (executable.empty() || IsInSystemdPath(executable)) continue;
    WARDEN_ASSIGN_OR_RETURN(std::string bytes, files.ReadAll(executable, kExecutableBytesMax));
    plan.files.push_back({drill::kCopiedEtcd, std::move(bytes), NewFile::Kind::kExecutable});
    break;
  }
  return {};
}

NewFile WatcherDropIn(const doctor::InstalledService& service) {
  return {std::string(kUnitFile) + ".d/watch-credentials.conf",
          "# Restarts the service when its certificates are renewed.\n[Service]\nExecStartPost=-+" +
              service.binary.string() + " " + doctor::kWatcherCommand + " --detach\n"};
}

NewFile FilterDropIn() {
  return {std::string(kUnitFile) + ".d/system-calls.conf",
          "# Lets threads start if systemd's list of system calls lacks clone3, as on RHEL 8.\n"
          "[Service]\nSystemCallErrorNumber=ENOSYS\n"};
}

}  // namespace

// Reads "systemd 239 (239-82.el8)".
std::optional<int> FindSystemdVersion() {
  const Result<std::string> output = machine::ReadOutput({"systemctl", "--version"}, Seconds(20));
  constexpr std::string_view kLabel = "systemd ";
  if (!output.ok() || !output->starts_with(kLabel)) return std::nullopt;
  const std::string rest = output->substr(kLabel.size());
  return ParseNumber<int>(rest.substr(0, rest.find_first_not_of("0123456789")));
}

Result<std::vector<NewFile>> PlanServiceUpdate(Files& files) {
  const Result<doctor::InstalledService> service = doctor::ReadInstalledService(files);
  if (service.status().code() == Code::kNotFound)
    return service.error().WithRemedy(Remedy("run ", {.command = "init", .needs_root = true}));
  WARDEN_RETURN_IF_ERROR(service.status());
  const std::string binary = service->binary;
  if (!service->binary.is_absolute()) {
    return Status(Code::kFailedPrecondition,
                  fmt::format("the service does not run `{}` by an absolute path",
                              FormatInvocation({"serve"})),
                  "correct ExecStart= with `systemctl edit etcd-warden`");
  }
  if (!machine::ReadOutput({binary, doctor::kWatcherCommand, "--probe"}, Seconds(20)).ok()) {
    WARDEN_ASSIGN_OR_RETURN(const Path own, files.ReadLink("/proc/self/exe"));
    return Status(Code::kFailedPrecondition, "the service's binary is too old or does not run",
                  "upgrade the package or run `sudo install " + own.string() + " " + binary +
                      "`, and then repeat this command");
  }
  const Path config = service->config_file.is_absolute() ? service->config_file : kInstalledConfig;
  WARDEN_ASSIGN_OR_RETURN(auto missing, PlanFilesServiceUpdate(files, binary, config));
  if (!service->starts_watcher) missing.push_back(WatcherDropIn(*service));
  if (service->has_outdated_filter) missing.push_back(FilterDropIn());
  return missing;
}

Status PlanService(Files& files, const InitOptions& options, Installation& plan) {
  const std::optional<int> version = FindSystemdVersion();
  if (version && *version < kOldestSystemd) {
    return {Code::kFailedPrecondition,
            fmt::format("the service needs systemd {} or later, but this host has {}",
                        kOldestSystemd, *version),
            Remedy("run `init` with --directory, and start ",
                   {.command = "serve", .runs_elsewhere = true}, " in another way")};
  }
  WARDEN_ASSIGN_OR_RETURN(const bool is_taken, recover::HasOtherDaemon(files));
  if (is_taken) {
    return {Code::kFailedPrecondition,
            fmt::format("another etcd-warden, such as the Helm chart's pod, uses {}, and the "
                        "service would lock it out",
                        kStateDirectory),
            "keep using that instance, or uninstall it and run `init` again"};
  }
  if (!GetVariable(kCommandVariable).empty()) {
    return {Code::kFailedPrecondition, "the Helm chart's recovery tools cannot run as a service",
            "install the etcd-warden package, and use its binary"};
  }
  bool has_unit = false;
  for (const char* unit : {kUnitFile, "/usr/lib/systemd/system/etcd-warden.service",
                           "/lib/systemd/system/etcd-warden.service"}) {
    WARDEN_ASSIGN_OR_RETURN(has_unit, Exists(files, unit));
    if (has_unit) break;
  }
  Path executable;
  if (!has_unit) {
    WARDEN_ASSIGN_OR_RETURN(executable, files.ReadLink("/proc/self/exe"));
    if (!datadir::IsWithin(executable, "/usr") && !datadir::IsWithin(executable, "/opt")) {
      WARDEN_ASSIGN_OR_RETURN(std::string bytes, files.ReadAll(executable, kExecutableBytesMax));
      executable = kInstalledBinary;
      plan.files.push_back({executable, std::move(bytes), NewFile::Kind::kExecutable});
    }
    constexpr std::string_view kPackaged = "/usr/bin/etcd-warden";
    std::string unit(ServiceUnit());
    for (std::size_t at = unit.find(kPackaged); at != unit.npos;
         at = unit.find(kPackaged, at + executable.string().size())) {
      unit.replace(at, kPackaged.size(), executable.string());
    }
    plan.files.push_back({kUnitFile, std::move(unit)});
  }
  plan.files.push_back({"/etc/default/etcd-warden",
                        "ARGS=\"--web.listen-address=" + options.listen_address + "\"\n"});
  const config::TlsConfig& tls = options.cluster.tls;
  std::vector<Path> unit_paths = plan.data_directories;
  unit_paths.insert(unit_paths.end(), {tls.ca_file, tls.cert_file, tls.key_file});
  for (const Path& path : unit_paths) {
    if (HasOnly(path.string(), "/._-:@+")) continue;
    return {Code::kInvalidArgument, "a systemd unit cannot use the path " + path.string(),
            "use a path without spaces and special characters"};
  }
  const std::string keys = FormatTlsUnitSettings(tls, version);
  const std::string drop_in = FormatDropIn(keys, plan);
  if (!drop_in.empty()) plan.files.push_back({std::string(kUnitFile) + ".d/init.conf", drop_in});
  // An existing unit is kept, and can be from an earlier version.
  const auto kept = doctor::ReadInstalledService(files).IgnoreError("`doctor` reports it");
  if (has_unit && !keys.empty() && kept && !kept->starts_watcher && kept->binary.is_absolute())
    plan.files.push_back(WatcherDropIn(*kept));
  if (has_unit && kept && kept->has_outdated_filter) plan.files.push_back(FilterDropIn());
  if (options.files) {
    if (has_unit && kept) executable = kept->binary;
    if (!executable.is_absolute()) {
      return {Code::kFailedPrecondition, "cannot find the binary in the existing service unit",
              "give ExecStart= an absolute path with `systemctl edit etcd-warden`"};
    }
    std::ranges::move(PlanFilesService(executable, plan.config_file),
                      std::back_inserter(plan.files));
  }
  return PlanEtcdCopy(files, options.cluster, plan);
}

}  // namespace warden::setup
