#include "exporter/machine/kubelet_limits.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "exporter/base/host.h"
#include "exporter/base/number.h"
#include "exporter/base/text.h"
#include "exporter/config/yaml.h"
#include "exporter/machine/service_unit.h"
#include "exporter/machine/unit_files.h"

namespace warden::machine {
namespace {

constexpr std::array kKubeletDirectories = {"/var/lib/kubelet", "/var/lib/k0s/kubelet",
                                            "/var/snap/microk8s/common/var/lib/kubelet"};
constexpr const char* kKubeadmKubeletConfig = "/var/lib/kubelet/config.yaml";

using KubeletWords = std::vector<std::string>;

struct KubeletSettings {
  // Thresholds by signal.
  ProgramFlags hard = {{"nodefs.available", "10%"}, {"imagefs.available", "15%"}};
  ProgramFlags soft = {};
  std::string image_gc_usage = "85";
};

// Empty if the service is not installed.
Result<KubeletWords> ReadKubeletCommand(const SettingsFiles& files, const std::string& name) {
  WARDEN_ASSIGN_OR_RETURN(const UnitFiles units, FindUnitFiles(files));
  const auto paths = units.find(name);
  if (paths == units.end()) return KubeletWords();
  WARDEN_RETURN_IF_ERROR(paths->second.status());
  // The flags are usually there even if other parts of the unit are not understood.
  return ReadServiceUnit(files, *paths->second, MakeSpecifiers(name, HostName(), ""), nullptr)
      .launch.command;
}

// A missing file has no settings.
Result<std::unique_ptr<const config::TreeNode>> ReadKubeletYaml(const SettingsFiles& files,
                                                                const Files::Path& path) {
  WARDEN_ASSIGN_OR_RETURN(const auto text, IfPresent(files.Read(path)));
  config::Problems problems;
  auto root = config::ReadYaml(text && !Trim(*text).empty() ? *text : "{}", problems);
  if (root == nullptr) return NotUnderstood(path.string() + " is not valid YAML");
  return root;
}

Status ApplyKubeletFile(const SettingsFiles& files, const Files::Path& path, bool is_drop_in,
                        KubeletSettings& settings) {
  WARDEN_ASSIGN_OR_RETURN(const auto root, ReadKubeletYaml(files, path));
  const config::TreeNode* merges = root->Find("mergeDefaultEvictionSettings");
  const bool keeps_others =
      is_drop_in || (merges != nullptr && config::ParseOldBoolean(merges->text) == true);
  for (const config::TreeNode& node : root->children) {
    if (node.key == "imageGCHighThresholdPercent") settings.image_gc_usage = node.text;
    if (node.key != "evictionHard" && node.key != "evictionSoft") continue;
    ProgramFlags& thresholds = node.key == "evictionHard" ? settings.hard : settings.soft;
    if (!keeps_others && !node.children.empty()) thresholds.clear();
    for (const config::TreeNode& each : node.children) thresholds[each.key] = each.text;
  }
  return {};
}

// Reads "nodefs.available<10%,memory.available<100Mi".
ProgramFlags ParseEvictionFlag(std::string_view value) {
  ProgramFlags thresholds;
  for (const std::string_view each : Split(value, ',')) {
    const std::vector<std::string_view> parts = Split(each, '<');
    if (parts.size() == 2) thresholds[std::string(Trim(parts[0]))] = Trim(parts[1]);
  }
  return thresholds;
}

// Flags override the drop-ins, which override the configuration file.
Status ApplyKubeletFlags(const SettingsFiles& files, ProgramFlags flags, bool is_rancher,
                         KubeletSettings& settings) {
  // K3s and RKE2 turn the file into a drop-in.
  if (flags.contains("config"))
    WARDEN_RETURN_IF_ERROR(ApplyKubeletFile(files, flags["config"], is_rancher, settings));
  if (flags.contains("config-dir")) {
    WARDEN_ASSIGN_OR_RETURN(const auto paths, files.Match(flags["config-dir"] + "/*.conf"));
    for (const Files::Path& path : paths)
      WARDEN_RETURN_IF_ERROR(ApplyKubeletFile(files, path, /*is_drop_in=*/true, settings));
  }
  if (flags.contains("eviction-hard")) settings.hard = ParseEvictionFlag(flags["eviction-hard"]);
  if (flags.contains("eviction-soft")) settings.soft = ParseEvictionFlag(flags["eviction-soft"]);
  if (flags.contains("image-gc-high-threshold"))
    settings.image_gc_usage = flags["image-gc-high-threshold"];
  return {};
}

// The flags that K3s or RKE2 passes to its kubelet.
Result<ProgramFlags> ReadRancherKubeletFlags(const SettingsFiles& files, const std::string& name,
                                             const KubeletWords& command) {
  const std::string main = fmt::format("/etc/rancher/{}/config.yaml", name);
  WARDEN_ASSIGN_OR_RETURN(std::vector<Files::Path> paths, files.Match(main + ".d/*.y*ml"));
  paths.emplace(paths.begin(), main);
  std::string data = "/var/lib/rancher/" + name;
  KubeletWords arguments;
  for (const Files::Path& path : paths) {
    WARDEN_ASSIGN_OR_RETURN(const auto root, ReadKubeletYaml(files, path));
    for (const config::TreeNode& node : root->children) {
      if (node.key == "data-dir") data = node.text;
      if (node.key == "kubelet-arg") arguments.clear();
      if (node.key != "kubelet-arg" && node.key != "kubelet-arg+") continue;
      if (node.kind == config::Kind::kText) arguments.push_back(node.text);
      for (const config::TreeNode& each : node.children) arguments.push_back(each.text);
    }
  }
  for (std::size_t i = 1; i < command.size(); ++i) {
    constexpr std::string_view kJoined = "--kubelet-arg=";
    if (command[i - 1] == "--kubelet-arg") arguments.push_back(command[i]);
    if (command[i].starts_with(kJoined)) arguments.push_back(command[i].substr(kJoined.size()));
  }
  for (std::string& each : arguments) each.insert(0, each.starts_with("--") ? "" : "--");
  ProgramFlags flags = ReadFlags(arguments);
  if (ProgramFlags own = ReadFlags(command); own.contains("data-dir")) data = own["data-dir"];
  flags.emplace("config-dir", data + "/agent/etc/kubelet.conf.d");
  return flags;
}

// Raises the limits to a percentage, or to a quantity such as "1.5Gi".
Status AddEvictionThreshold(const std::string& text, KubeletLimits& limits) {
  const std::map<std::string_view, double> units = {{"", 1},        {"k", 1e3},     {"M", 1e6},
                                                    {"G", 1e9},     {"T", 1e12},    {"Ki", 0x1p10},
                                                    {"Mi", 0x1p20}, {"Gi", 0x1p30}, {"Ti", 0x1p40}};
  std::string_view unit = text;
  const double number = TakeNumber<double>(unit).value_or(-1);
  if (unit == "%" && number >= 0 && number <= 100) {
    // 100% turns the threshold off.
    const int percent = number < 100 ? static_cast<int>(std::ceil(number)) : 0;
    limits.eviction_percent = std::max(limits.eviction_percent, percent);
  } else if (units.contains(unit) && number >= 0 && number * units.at(unit) < 0x1p60) {
    const auto bytes = static_cast<std::uint64_t>(number * units.at(unit));
    limits.eviction_bytes = std::max(limits.eviction_bytes, bytes);
  } else {
    return NotUnderstood(fmt::format("the eviction threshold '{}' is not valid", text));
  }
  return {};
}

Result<std::optional<KubeletLimits>> EvaluateKubelet(const SettingsFiles& files,
                                                     const ProgramFlags& flags, bool is_rancher) {
  KubeletSettings settings;
  if (is_rancher) settings.hard = {{"nodefs.available", "5%"}, {"imagefs.available", "5%"}};
  WARDEN_RETURN_IF_ERROR(ApplyKubeletFlags(files, flags, is_rancher, settings));
  const std::optional<int> usage = ParseNumberIn(settings.image_gc_usage, 0, 100);
  if (!usage) return NotUnderstood("the threshold for image garbage collection is not valid");
  // The kubelet rounds the free percentage down, so 15.9% free counts as 85% used.
  KubeletLimits limits{
      .eviction_percent = 0, .image_gc_percent = 101 - *usage, .is_rancher = is_rancher};
  for (const ProgramFlags* thresholds : {&settings.hard, &settings.soft}) {
    for (const auto& [signal, text] : *thresholds) {
      if (signal.ends_with("fs.available") && !text.empty())
        WARDEN_RETURN_IF_ERROR(AddEvictionThreshold(text, limits));
    }
  }
  return std::optional(limits);
}

}  // namespace

Files::Path FindKubeletRoot(Files& files) {
  const EditedTexts unedited;
  const auto command = ReadKubeletCommand(SettingsFiles(files, unedited), "kubelet.service")
                           .IgnoreError("most kubelets use the default");
  ProgramFlags flags = ReadFlags(command.value_or(KubeletWords()));
  return flags.try_emplace("root-dir", kKubeletDirectories.front()).first->second;
}

Result<std::optional<KubeletLimits>> ReadKubeletLimits(Files& files) {
  const EditedTexts unedited;
  const SettingsFiles reader(files, unedited);
  WARDEN_ASSIGN_OR_RETURN(const KubeletWords command,
                          ReadKubeletCommand(reader, "kubelet.service"));
  ProgramFlags flags = ReadFlags(command);
  if (MayExist(files, kKubeadmKubeletConfig)) flags.emplace("config", kKubeadmKubeletConfig);
  if (flags.contains("config") && MayExist(files, flags["config"]))
    return EvaluateKubelet(reader, flags, /*is_rancher=*/false);

  for (const std::string name : {"k3s", "rke2"}) {
    KubeletWords server;
    for (const char* role : {"", "-server", "-agent"}) {
      if (!server.empty()) break;
      const std::string unit = fmt::format("{}{}.service", name, role);
      WARDEN_ASSIGN_OR_RETURN(server, ReadKubeletCommand(reader, unit));
    }
    if (server.empty() && !MayExist(files, "/var/lib/rancher/" + name)) continue;
    WARDEN_ASSIGN_OR_RETURN(flags, ReadRancherKubeletFlags(reader, name, server));
    return EvaluateKubelet(reader, flags, /*is_rancher=*/true);
  }

  const auto may_exist = [&](const char* path) { return MayExist(files, path); };
  if (std::ranges::none_of(kKubeletDirectories, may_exist)) return std::optional<KubeletLimits>();
  return EvaluateKubelet(reader, flags, /*is_rancher=*/false);
}

}  // namespace warden::machine
