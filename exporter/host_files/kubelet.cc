#include "exporter/host_files/kubelet.h"

#include <algorithm>
#include <array>
#include <iterator>

#include "exporter/base/host.h"
#include "exporter/base/text.h"
#include "exporter/base/text_file.h"
#include "exporter/config/yaml.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/host_files/references.h"
#include "exporter/machine/service_unit.h"
#include "exporter/machine/unit_files.h"

namespace warden::host_files {
namespace {

// The locations that kubeadm and Kubespray use. A pod depends on them, as it cannot read units.
constexpr std::array kKubeletFlagFiles = {"/var/lib/kubelet/kubeadm-flags.env",
                                          "/etc/kubernetes/kubelet.env"};
constexpr std::array kUsualKubeletFlags = {"--config=/var/lib/kubelet/config.yaml",
                                           "--kubeconfig=/etc/kubernetes/kubelet.conf",
                                           "--cert-dir=/var/lib/kubelet/pki"};
constexpr const char* kKubeadmConfig = "/var/lib/kubelet/config.yaml";
// Since 1.34, `kubeadm upgrade` fails without it.
constexpr const char* kInstanceConfig = "/var/lib/kubelet/instance-config.yaml";

// Returns the kubelet's command line.
std::vector<std::string> AddKubeletUnit(Files& files, Selection& selection) {
  const std::string name = "kubelet.service";
  if (!selection.CanSee(kUnitDirectory)) {
    selection.Skip("/etc/default/kubelet", "and the systemd units are not mounted into the pod");
    return {};
  }
  const machine::EditedTexts unedited;
  const machine::SettingsFiles settings(files, unedited);
  const Result<machine::UnitFiles> units = machine::FindUnitFiles(settings);
  if (units.ok() && !units->contains(name)) return {};
  if (!units.ok() || !units->at(name).ok()) {
    selection.problems.push_back("cannot find the files of " + name);
    return {};
  }
  // The flags are usually there even if other parts of the unit are not understood.
  const machine::ServiceUnit unit = machine::ReadServiceUnit(
      settings, *units->at(name), machine::MakeSpecifiers(name, HostName(), ""), nullptr);
  for (const Files::Path& path : unit.files) {
    const auto is_in = [&](const char* top) { return datadir::IsWithin(path, top); };
    if (std::ranges::any_of(std::array{"/lib", "/run", "/usr/lib"}, is_in)) {
      selection.Skip(path, "belongs to the operating system");
    } else {
      selection.paths.push_back(path);
    }
  }
  return unit.launch.command;
}

// The words of a file with lines such as KUBELET_ARGS="--a=b --c=d".
std::vector<std::string> ReadFlagFile(Files& files, const Files::Path& path) {
  const auto text =
      ReadTextFile(files, path, kConfigBytesMax).IgnoreError("collecting it reports the error");
  std::vector<std::string> words;
  if (!text) return words;
  for (const std::string_view line : Split(*text, '\n')) {
    if (Trim(line).starts_with('#')) continue;
    std::string plain(line);
    const auto is_separator = [](char each) { return each == '"' || each == '\'' || each == '\\'; };
    std::ranges::replace_if(plain, is_separator, ' ');
    for (const std::string_view word : Split(plain, ' ')) {
      if (!word.empty()) words.emplace_back(word);
    }
  }
  return words;
}

void AddManifestDirectory(const Files::Path& path, Selection& selection) {
  const Files::Path directory = datadir::Shortest(path);
  if (path.is_absolute() && std::ranges::count(selection.manifest_directories, directory) == 0)
    selection.manifest_directories.push_back(directory);
}

std::string ReadKubeletSetting(Files& files, const Files::Path& config_file, std::string_view key) {
  const auto text = ReadTextFile(files, config_file, kConfigBytesMax)
                        .IgnoreError("collecting it reports the error");
  config::Problems ignored;  // the kubelet cannot run with such a file
  const auto root = config::ReadYaml(text.value_or(""), ignored);
  const config::TreeNode* node = root == nullptr ? nullptr : root->Find(key);
  return node == nullptr ? "" : node->text;
}

// A pod cannot mount this file, because only some nodes have it. It holds a single setting, which
// kubeadm also copies into config.yaml.
void AddInstanceConfig(Files& files, Selection& selection) {
  if (selection.CanSee(kInstanceConfig)) {
    if (selection.MayExist(files, kInstanceConfig)) selection.paths.emplace_back(kInstanceConfig);
    return;
  }
  const std::string endpoint =
      ReadKubeletSetting(files, kKubeadmConfig, "containerRuntimeEndpoint");
  if (endpoint.empty()) return;
  selection.derived.push_back({.source = kKubeadmConfig,
                               .name = Files::Path(kInstanceConfig).filename(),
                               .content = "containerRuntimeEndpoint: \"" + endpoint + "\"\n"});
}

}  // namespace

void AddKubelet(Files& files, Selection& selection) {
  std::vector<std::string> words = AddKubeletUnit(files, selection);
  words.insert(words.end(), kUsualKubeletFlags.begin(), kUsualKubeletFlags.end());
  for (const char* path : kKubeletFlagFiles) {
    if (!selection.MayExist(files, path)) continue;
    selection.paths.emplace_back(path);
    std::ranges::move(ReadFlagFile(files, path), std::back_inserter(words));
  }
  AddInstanceConfig(files, selection);

  const std::vector<machine::Volume> host = {{.on_host = "/", .in_container = "/"}};
  for (const PathFlag& flag : ListPathFlags(words)) {
    // Some are normally absent, such as the bootstrap kubeconfig after the node has joined.
    if (!selection.MayExist(files, flag.path)) continue;
    if (flag.IsInput() && flag.name != "lock-file")
      AddWithReferences(files, flag.path, host, selection);
    if (flag.name == "cert-dir" || flag.name == "config-dir") selection.paths.push_back(flag.path);
    if (flag.name == "pod-manifest-path") AddManifestDirectory(flag.path, selection);
    if (flag.name == "config")
      AddManifestDirectory(ReadKubeletSetting(files, flag.path, "staticPodPath"), selection);
  }
}

}  // namespace warden::host_files
