#include "exporter/machine/services.h"

#include <re2/re2.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/machine/container.h"
#include "exporter/machine/describe.h"
#include "exporter/machine/k0s.h"
#include "exporter/machine/rancher.h"
#include "exporter/machine/service_unit.h"
#include "exporter/machine/static_pod.h"
#include "exporter/machine/unit_files.h"

namespace warden::machine {
namespace {

// Only a server reads these variables; clients have names such as ETCD_ENDPOINTS.
constexpr std::array<std::string_view, 4> kServerVariables = {
    "ETCD_DATA_DIR", "ETCD_CONFIG_FILE", "ETCD_INITIAL_CLUSTER", "ETCD_LISTEN_PEER_URLS"};

// Whether a service whose command is not etcd itself probably starts a member.
bool SeemsToStartEtcd(const std::string& name, const ServiceUnit& unit, const std::string& script) {
  static const RE2 server(R"(etcd([-_.@0-9].*)?\.service)");
  static const RE2 helper("warden|backup|snapshot|restore|defrag|export|gateway|proxy|operator");
  static const RE2 start(R"((?m)^[^#\n]*(bin/|exec +[^\s=]*)etcd["']?(\s|$))");
  if (unit.is_job || RE2::PartialMatch(name, helper)) return false;
  const auto is_set = [&](std::string_view each) { return unit.launch.environment.contains(each); };
  return RE2::FullMatch(name, server) || std::ranges::any_of(kServerVariables, is_set) ||
         RE2::PartialMatch(Join(unit.launch.command, " ") + "\n" + script, start);
}

bool IsProxy(const std::vector<std::string>& command) {
  return command.size() > 1 && (command[1] == "gateway" || command[1] == "grpc-proxy");
}

// The user in the container is unknown, and the settings are not edited.
Result<InstalledEtcd> DescribeContainer(const SettingsFiles& files, const Launch& launch) {
  WARDEN_ASSIGN_OR_RETURN(const Launch inside, LaunchInContainer(files, launch));
  const std::vector<Volume> volumes = VolumesOf(launch.command);
  const auto to_host = [&](const Files::Path& path) { return FindOnHost(volumes, path); };
  WARDEN_ASSIGN_OR_RETURN(InstalledEtcd etcd, DescribeLaunch(files, inside, to_host));
  etcd.settings_files.clear();
  etcd.image_version = ImageVersion(inside.command.front()).value_or("");
  return etcd;
}

Result<InstalledEtcd> DescribeDirect(const SettingsFiles& files, const ServiceUnit& unit,
                                     const Launch& launch) {
  WARDEN_ASSIGN_OR_RETURN(InstalledEtcd etcd, DescribeLaunch(files, launch));
  // etcd ignores all other settings if it has a configuration file.
  if (!etcd.settings.file) etcd.settings_files = unit.files;
  return etcd;
}

// nullopt: the service starts no member.
std::optional<Result<InstalledEtcd>> DescribeCommand(const SettingsFiles& files,
                                                     const std::string& name,
                                                     const ServiceUnit& unit) {
  const Result<Launch> launch = Unwrap(unit.launch);
  const std::string program = launch.ok() && !launch->command.empty() ? launch->command[0] : "";
  const std::string script = files.ReadScript(program);
  if (launch.ok() && script.empty()) {
    const std::vector<std::string>& words = launch->command;
    if (launch->Program() == "etcd" && IsProxy(words)) return std::nullopt;
    if (launch->Program() == "etcd") return DescribeDirect(files, unit, *launch);
    if (IsRancherServer(*launch)) return DescribeRancher(files, *launch);
    if (IsK0sController(*launch)) return DescribeK0s(files.files(), *launch);
    if (StartsContainer(words) && FindInContainer(words) != words.end()) {
      return DescribeContainer(files, *launch);
    }
  }
  const bool is_masked = unit.understood.ok() && unit.launch.command.empty();
  if (is_masked || !SeemsToStartEtcd(name, unit, script)) return std::nullopt;
  if (!launch.ok()) return launch.error();
  return NotUnderstood("the service starts " + program +
                       ", whose effect on etcd's settings is unknown");
}

std::optional<InstalledEtcd> DescribeService(const SettingsFiles& files, const std::string& name,
                                             const ServiceUnit& unit) {
  std::optional<Result<InstalledEtcd>> described = DescribeCommand(files, name, unit);
  if (!described) return std::nullopt;
  if (name == TemplateOf(name)) {
    return UnknownEtcd(Runner::kService, name,
                       NotUnderstood("it is a template, and no instance runs or is enabled"));
  }
  if (!unit.understood.ok()) return UnknownEtcd(Runner::kService, name, unit.understood);
  if (!described->ok()) return UnknownEtcd(Runner::kService, name, described->error());
  InstalledEtcd etcd = **std::move(described);
  etcd.source = name;
  etcd.runner = Runner::kService;
  if (etcd.is_in_container) return etcd;
  if (etcd.user.empty()) etcd.user = unit.user.empty() ? "root" : unit.user;
  const auto owner = FindAccount(files.files(), etcd.user, unit.group);
  if (!owner.ok()) return UnknownEtcd(Runner::kService, name, owner.error());
  etcd.owner = *owner;
  return etcd;
}

}  // namespace

Result<std::vector<InstalledEtcd>> FindServices(const SettingsFiles& files,
                                                const InstalledOptions& options) {
  const Result<std::string> id = files.Read("/etc/machine-id");
  std::map<std::string, InstalledEtcd> found;
  const auto add = [&](const std::string& name, const Result<std::vector<Files::Path>>& paths,
                       const LoadedUnit* loaded) {
    const Specifiers specifiers = MakeSpecifiers(name, options.host, id.ok() ? Trim(*id) : "");
    ServiceUnit unit = paths.ok() ? ReadServiceUnit(files, *paths, specifiers, loaded)
                                  : ServiceUnit{.understood = paths.error()};
    found.erase(name);
    if (auto etcd = DescribeService(files, name, unit)) found.emplace(name, *std::move(etcd));
  };
  WARDEN_ASSIGN_OR_RETURN(const UnitFiles units, FindUnitFiles(files));
  for (const auto& [name, paths] : units) add(name, paths, nullptr);
  if (options.ask_systemd) {
    std::vector<std::string> names;
    for (const auto& [name, etcd] : found) {
      if (name != TemplateOf(name)) names.push_back(name);
    }
    const Result<std::vector<LoadedUnit>> loaded = options.ask_systemd(names);
    if (loaded.ok()) {
      for (const LoadedUnit& unit : *loaded) add(unit.name, unit.files, &unit);
    } else {
      for (auto& [name, etcd] : found) etcd.systemd_failure = loaded.error();
    }
  }
  std::vector<InstalledEtcd> services;
  for (const auto& entry : found) {
    const bool has_instance = std::ranges::any_of(found, [&](const auto& other) {
      return other.first != entry.first && TemplateOf(other.first) == entry.first;
    });
    if (!has_instance) services.push_back(entry.second);
  }
  return services;
}

}  // namespace warden::machine
