#include "exporter/host_files/discover.h"

#include <algorithm>
#include <array>
#include <system_error>

#include "exporter/base/host.h"
#include "exporter/base/record_store.h"
#include "exporter/base/text_file.h"
#include "exporter/machine/installed.h"
#include "exporter/machine/static_pod.h"

namespace warden::host_files {
namespace {

constexpr std::size_t kManifestBytesMax = std::size_t{1} << 20;

// Not all of /etc/kubernetes, because kubeadm keeps copies of etcd's data there.
constexpr std::array kKubeadmPaths = {"/etc/kubernetes/pki",
                                      kManifestDirectory,
                                      "/etc/kubernetes/patches",
                                      "/var/lib/kubelet/config.yaml",
                                      "/var/lib/kubelet/instance-config.yaml",
                                      "/var/lib/kubelet/kubeadm-flags.env",
                                      "/var/lib/kubelet/pki"};
constexpr std::array kPods = {"kube-apiserver", "kube-controller-manager", "kube-scheduler",
                              "etcd"};
constexpr std::array kEtcdFileFlags = {
    "cert-file",        "key-file",        "trusted-ca-file",       "client-crl-file",
    "client-cert-file", "client-key-file", "peer-client-cert-file", "peer-client-key-file",
    "peer-cert-file",   "peer-key-file",   "peer-trusted-ca-file",  "peer-crl-file"};

// Other flags with a path specify logs, sockets, data directories or key prefixes.
bool IsInputFlag(std::string_view flag) {
  return flag != "log-file" &&
         std::ranges::any_of(std::array{"file", "config", "-certificate", "-authority", "-key"},
                             [&](const char* suffix) { return flag.ends_with(suffix); });
}

void AddIfPresent(Files& files, const Files::Path& path, Selection& selection) {
  const Result<bool> exists = Exists(files, path);
  if (!exists.ok() || *exists) selection.paths.push_back(path);  // reading it reports the error
}

// Returns whether the pod's manifest was understood.
bool AddPodInputs(Files& files, const std::string& name, Selection& selection) {
  const Files::Path manifest = Files::Path(kManifestDirectory) / (name + ".yaml");
  const Result<std::string> text = ReadTextFile(files, manifest, kManifestBytesMax);
  if (text.status().code() == Code::kNotFound) return false;
  const auto pod = text.ok() ? machine::ParseStaticPod(*text, name, manifest)
                             : Result<machine::StaticPod>(text.error());
  if (!pod.ok()) {
    // The parser's error can quote the file, and problems are stored unencrypted.
    selection.problems.push_back("cannot find the files that " + manifest.string() +
                                 " uses, because it is unreadable or invalid");
    return false;
  }
  for (const auto& [flag, value] : pod->flags) {
    if (!IsInputFlag(flag) || !value.starts_with('/')) continue;
    if (const auto path = pod->HostPath(value)) selection.paths.push_back(*path);
  }
  return true;
}

void AddEtcdSettings(Files& files, const machine::InstalledEtcd& etcd, Selection& selection) {
  for (const Files::Path& file : etcd.settings_files) {
    // /lib is a link on most systems, and extraction does not follow links.
    std::error_code error;
    const Files::Path directory = std::filesystem::canonical(file.parent_path(), error);
    AddIfPresent(files, error ? file : directory / file.filename(), selection);
  }
  if (!etcd.unknown.empty())
    selection.problems.push_back("cannot determine the settings of " + etcd.source);
  for (const char* flag : kEtcdFileFlags) {
    const std::string value = etcd.settings.Get(flag);
    if (value.starts_with('/')) {
      selection.paths.emplace_back(value);
    } else if (!value.empty()) {
      selection.problems.push_back(etcd.source + " has a relative path in --" + flag);
    }
  }
}

}  // namespace

Selection Discover(Files& files) {
  Selection selection;
  for (const std::string_view pod : kPods) {
    const bool is_known = AddPodInputs(files, std::string(pod), selection);
    if (pod == kPods.front()) selection.has_api_server = is_known;
  }
  for (const char* path : kKubeadmPaths) AddIfPresent(files, path, selection);
  if (const auto kubeconfigs = ListIds(files, "/etc/kubernetes", ".conf"); kubeconfigs.ok()) {
    for (const std::string& name : *kubeconfigs)
      selection.paths.emplace_back("/etc/kubernetes/" + name + ".conf");
  } else {
    selection.problems.push_back(kubeconfigs.error().cause());
  }

  const auto installed = machine::FindInstalled(files, {.host = HostName()});
  if (!installed.ok()) {
    selection.problems.emplace_back("cannot search this host for etcd's settings");
    return selection;
  }
  for (const machine::InstalledEtcd& etcd : *installed) {
    // Any user can start a process, including the daemon, so its flags must not select files.
    if (!etcd.is_process && !etcd.is_in_container) AddEtcdSettings(files, etcd, selection);
  }
  return selection;
}

}  // namespace warden::host_files
