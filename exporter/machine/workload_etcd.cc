#include "exporter/machine/workload_etcd.h"

#include <algorithm>
#include <utility>

#include "exporter/base/environment.h"
#include "exporter/base/text.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/machine/listens.h"
#include "exporter/machine/peer_checks.h"
#include "exporter/machine/processes.h"
#include "exporter/machine/unit_syntax.h"

namespace warden::machine {
namespace {

constexpr const char* kBitnamiData = "/bitnami/etcd/data";
constexpr const char* kBitnamiSettings = "/opt/bitnami/etcd/conf/etcd.yaml";

// Follows the kubelet's rules: "$$" is a dollar sign, and unknown variables stay unexpanded.
std::string ExpandVariables(std::string_view word, const ProgramFlags& environment) {
  std::string expanded;
  while (!word.empty()) {
    const std::size_t end = word.starts_with("$(") ? word.find(')') : std::string_view::npos;
    const auto value = end == std::string_view::npos ? environment.end()
                                                     : environment.find(word.substr(2, end - 2));
    if (value != environment.end()) {
      expanded += value->second;
      word.remove_prefix(end + 1);
    } else {
      expanded += word.front();
      word.remove_prefix(word.starts_with("$$") ? 2 : 1);
    }
  }
  return expanded;
}

// The scripts end with `exec etcd`, which has no flags unless there is a configuration file.
Result<Launch> FollowBitnamiScripts(Files& files, Launch launch, const HostPaths& to_host) {
  ProgramFlags& variables = launch.environment;
  const auto recovery = variables.find("ETCD_DISASTER_RECOVERY");
  if (recovery != variables.end() && recovery->second != "no" && recovery->second != "false") {
    return NotUnderstood(
        "with ETCD_DISASTER_RECOVERY, the start script replaces the data with its own snapshot",
        "set disasterRecovery.enabled=false in the chart values");
  }
  const auto is_generated = [](const auto& each) { return each.first.starts_with("ETCD_CFG_"); };
  if (std::ranges::any_of(variables, is_generated))
    return NotUnderstood("the start script writes the settings from the variables ETCD_CFG_*");
  variables.emplace("ETCD_DATA_DIR", kBitnamiData);
  variables.emplace("ETCD_LISTEN_CLIENT_URLS", "http://0.0.0.0:2379");
  if (variables["ETCD_DATA_DIR"] != kBitnamiData)
    return NotUnderstood("some versions of the start script ignore ETCD_DATA_DIR");
  launch.command = {"etcd"};
  const auto has_file =
      Exists(files, to_host(kBitnamiSettings).value_or(""))
          .IgnoreError("only root can look into a container; its helper looks again");
  if (has_file == true)
    launch.command.insert(launch.command.end(), {"--config-file", kBitnamiSettings});
  return launch;
}

Result<Launch> FindEtcdLaunch(Files& files, const WorkloadEtcd& workload,
                              const HostPaths& to_host) {
  Launch launch{.command = workload.command,
                .environment = {workload.environment.begin(), workload.environment.end()}};
  std::vector<std::string>& words = launch.command;
  if (workload.is_pod) {
    for (std::string& word : words) word = ExpandVariables(word, launch.environment);
  }
  const auto is_script = [](const std::string& word) {
    return word.starts_with("/opt/bitnami/scripts/etcd/");
  };
  if (HasBitnamiScripts(launch.environment) && std::ranges::all_of(words, is_script))
    return FollowBitnamiScripts(files, std::move(launch), to_host);
  if (words.empty() || words.front().starts_with('-')) words.insert(words.begin(), "etcd");
  WARDEN_ASSIGN_OR_RETURN(launch, Unwrap(launch));
  if (launch.Program() == "etcd") return launch;
  return NotUnderstood("it starts " + launch.Program() +
                       ", whose effect on etcd's settings is unknown");
}

// The helper pod's second container runs etcd as an idle gateway, which exposes the binary in
// /proc. Only the same user can open it.
Result<Files::Path> FindEtcdBinaryInPod(Files& files) {
  const EditedTexts none;
  WARDEN_ASSIGN_OR_RETURN(const auto processes, ListEtcdProcesses({files, none}));
  for (const Files::Path& process : processes) {
    if (files.Open(process / "exe").ok()) return process / "exe";
  }
  return NotUnderstood("etcd's user is set by its image",
                       "set securityContext.runAsUser in the StatefulSet");
}

// The first advertised URL belongs to the member. Charts add the URL of a Service to it.
std::string FindOwnClientUrl(const InstalledEtcd& etcd, const std::string& address) {
  const auto& urls = etcd.client_urls.empty() ? etcd.listen_client_urls : etcd.client_urls;
  const std::string& url = urls.front();
  const Result<HostAndPort> own = ParseHostAndPort(url);
  const bool is_published = address.find(':') != std::string::npos;
  const bool is_unique = own.ok() && !IsLoopbackUrl(url) && own->host != "0.0.0.0";
  if (!own.ok() || address.empty() || (is_unique && !is_published)) return url;
  // A member can advertise the port that its host publishes.
  const auto has_port = [&](const std::string& listening) {
    return listening.ends_with(":" + std::to_string(own->port));
  };
  const std::vector<std::string>& listens = etcd.listen_client_urls;
  const bool is_other = !listens.empty() && std::ranges::none_of(listens, has_port);
  const Result<HostAndPort> inside = is_other ? ParseHostAndPort(listens.front()) : own;
  return url.substr(0, url.find("//") + 2) + address +
         (is_published ? "" : ":" + std::to_string(inside.ok() ? inside->port : own->port));
}

}  // namespace

void WorkloadEtcd::ListFields(RecordFields& fields) {
  fields("source", source);
  fields("command", command);
  fields("environment", environment);
  fields("is_pod", is_pod);
  fields("volumes", volumes);
  fields("address", address);
  fields("stop_command", stop_command);
  fields("start_command", start_command);
  fields("log_command", log_command);
}

bool HasBitnamiScripts(const ProgramFlags& environment) {
  return environment.contains("BITNAMI_DEBUG") || environment.contains("BITNAMI_APP_NAME") ||
         environment.contains("ALLOW_NONE_AUTHENTICATION");
}

Files::Path FindVolume(const WorkloadEtcd& workload, const Files::Path& path) {
  Files::Path found;
  for (const Files::Path& each : workload.volumes) {
    const Files::Path volume = datadir::Shortest(each);
    if (datadir::IsWithin(path, volume) && volume.string().size() > found.string().size())
      found = volume;
  }
  return found;
}

Result<InstalledEtcd> DescribeWorkloadEtcd(Files& files, const WorkloadEtcd& workload,
                                           const HostPaths& to_host) {
  const EditedTexts none;
  WARDEN_ASSIGN_OR_RETURN(const Launch launch, FindEtcdLaunch(files, workload, to_host));
  WARDEN_ASSIGN_OR_RETURN(InstalledEtcd etcd,
                          DescribeLaunch(SettingsFiles(files, none), launch, to_host));
  etcd.source = workload.source;
  etcd.runner = Runner::kWorkload;
  etcd.settings_files.clear();
  etcd.program = launch.command.front();
  return etcd;
}

Result<InstalledEtcd> DescribeFromHelper(Files& files, WorkloadEtcd workload) {
  ProgramFlags own;
  for (const std::string& variable : EnvironmentWith({})) Assign(variable, own);
  workload.environment.insert(own.begin(), own.end());
  const auto same_path = [](const Files::Path& path) { return std::optional(path); };
  WARDEN_ASSIGN_OR_RETURN(InstalledEtcd etcd, DescribeWorkloadEtcd(files, workload, same_path));
  for (const Files::Path& directory : {etcd.data_dir, etcd.wal_dir.value_or(etcd.data_dir)}) {
    if (!FindVolume(workload, directory).empty()) continue;
    return Status(
        Code::kFailedPrecondition,
        directory.string() + " is not in a persistent volume, so the helper cannot access the data",
        {"to move it to one, see ", {"help", {workload.is_pod ? "statefulset" : "compose"}}},
        kNoVolume);
  }
  if (workload.is_pod) {
    WARDEN_ASSIGN_OR_RETURN(etcd.program, FindEtcdBinaryInPod(files));
  }
  etcd.client_urls = {FindOwnClientUrl(etcd, workload.address)};
  etcd.listen_client_urls.clear();
  return etcd;
}

Result<std::string> ReadRootPassword(Files& files, const InstalledEtcd& etcd) {
  const ProgramFlags& variables = etcd.settings.environment;
  if (const auto file = variables.find("ETCD_ROOT_PASSWORD_FILE"); file != variables.end()) {
    WARDEN_ASSIGN_OR_RETURN(const std::string text, files.ReadAll(file->second, 4096));
    return std::string(Trim(text));
  }
  const auto password = variables.find("ETCD_ROOT_PASSWORD");
  return password == variables.end() ? std::string() : password->second;
}

}  // namespace warden::machine
