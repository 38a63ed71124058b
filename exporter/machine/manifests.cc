#include "exporter/machine/manifests.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "exporter/machine/describe.h"
#include "exporter/machine/static_pod.h"

namespace warden::machine {
namespace {

constexpr const char* kManifestName = "etcd.yaml";
constexpr std::array<std::string_view, 6> kIdentityAndPathSettings = {
    "config-file", "data-dir", "wal-dir", "name", "initial-cluster", "initial-advertise-peer-urls"};

// Fails if a relevant setting depends on a value that the kubelet computes or expands from $(NAME).
Status CheckIsLiteral(const StaticPod& pod) {
  const bool has_shell = !pod.command.empty() && pod.command.front().ends_with("sh");
  if (has_shell && !pod.computed.empty()) {
    return NotUnderstood("a shell gets the variable " + pod.computed.front() + " from the kubelet");
  }
  for (const std::string_view flag : kIdentityAndPathSettings) {
    const std::string* value = pod.EtcdSetting(flag);
    if ((value != nullptr && value->find("$(") != std::string::npos) ||
        std::ranges::count(pod.computed, EtcdVariable(flag)) > 0) {
      return NotUnderstood("the kubelet computes --" + std::string(flag));
    }
  }
  return {};
}

Result<InstalledEtcd> DescribePod(const SettingsFiles& files, const Files::Path& manifest) {
  WARDEN_ASSIGN_OR_RETURN(const std::string text, files.Read(manifest));
  WARDEN_ASSIGN_OR_RETURN(const StaticPod pod, ParseStaticPod(text, "etcd", manifest));
  WARDEN_RETURN_IF_ERROR(CheckIsLiteral(pod));
  Launch launch{.command = pod.command, .environment = pod.environment};
  // If the manifest specifies no binary, the image's entrypoint runs etcd.
  if (launch.command.empty() || launch.command.front().starts_with('-')) {
    launch.command.insert(launch.command.begin(), "etcd");
  }
  WARDEN_ASSIGN_OR_RETURN(launch, Unwrap(launch));
  if (!launch.Program().starts_with("etcd")) {
    return NotUnderstood("the pod starts " + launch.Program() +
                         ", whose effect on etcd's settings is unknown");
  }
  const auto to_host = [&](const Files::Path& path) { return pod.HostPath(path); };
  WARDEN_ASSIGN_OR_RETURN(InstalledEtcd etcd, DescribeLaunch(files, launch, to_host));
  etcd.source = manifest.string();
  etcd.runner = Runner::kStaticPod;
  if (!etcd.settings.file) etcd.settings_files = {manifest};
  etcd.image = pod.image;
  etcd.image_version = ImageVersion(pod.image).value_or("");
  etcd.is_in_container = !pod.host_network;
  if (!pod.run_as_user.empty()) {
    const std::string group = pod.run_as_group.empty() ? "0" : pod.run_as_group;
    WARDEN_ASSIGN_OR_RETURN(etcd.owner, FindAccount(files.files(), pod.run_as_user, group));
  }
  return etcd;
}

Result<std::vector<Files::Path>> FindManifests(const SettingsFiles& files,
                                               const Files::Path& directory,
                                               const InstalledOptions& options) {
  const Files::Path& holding = options.holding;
  if (options.edited.contains(directory / kManifestName))
    return std::vector{directory / kManifestName};
  const auto may_exist = [&](const Files::Path& path) { return MayExist(files.files(), path); };
  if (may_exist(directory / kManifestName)) return std::vector{directory / kManifestName};
  if (!holding.empty() && may_exist(holding / kManifestName))
    return std::vector{holding / kManifestName};
  auto held = files.Match(directory.parent_path() / "etcd-warden-restore-*" / kManifestName);
  if (held.ok()) std::erase_if(*held, [&](const Files::Path& path) { return !may_exist(path); });
  return held;
}

}  // namespace

Result<std::vector<InstalledEtcd>> FindStaticPods(const SettingsFiles& files,
                                                  const InstalledOptions& options) {
  std::vector<InstalledEtcd> found;
  for (const Files::Path& directory : options.manifests) {
    WARDEN_ASSIGN_OR_RETURN(const auto manifests, FindManifests(files, directory, options));
    for (const Files::Path& manifest : manifests) {
      Result<InstalledEtcd> etcd = DescribePod(files, manifest);
      found.push_back(etcd.ok() ? *std::move(etcd)
                                : UnknownEtcd(Runner::kStaticPod, manifest.string(), etcd.error()));
    }
  }
  return found;
}

}  // namespace warden::machine
