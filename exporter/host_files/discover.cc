#include "exporter/host_files/discover.h"

#include <algorithm>
#include <array>
#include <system_error>

#include "exporter/base/host.h"
#include "exporter/base/record_store.h"
#include "exporter/base/text.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/host_files/kubelet.h"
#include "exporter/host_files/pods.h"
#include "exporter/machine/installed.h"
#include "exporter/machine/peer_checks.h"

namespace warden::host_files {
namespace {

constexpr std::array kKubeadmPaths = {"/etc/kubernetes/pki", "/etc/kubernetes/patches"};
// Excludes kubeadm's copies of etcd's data, the manifests that a restore has moved aside, and the
// recovery key, which must not be stored with what it decrypts.
constexpr std::array kExcludedPrefixes = {
    "/etc/kubernetes/tmp/", "/etc/kubernetes/etcd-warden-restore-", "/etc/etcd-warden/recovery"};
// kubeadm's guide to high availability runs these either as static pods or as services.
constexpr std::array kLoadBalancerDirectories = {"/etc/haproxy", "/etc/keepalived"};
// Kubespray issues new certificates, and a new CA, unless it finds all of them here.
constexpr const char* kKubesprayEtcdDirectory = "/etc/ssl/etcd";
constexpr std::array kEtcdFileFlags = {
    "cert-file",        "key-file",        "trusted-ca-file",       "client-crl-file",
    "client-cert-file", "client-key-file", "peer-client-cert-file", "peer-client-key-file",
    "peer-cert-file",   "peer-key-file",   "peer-trusted-ca-file",  "peer-crl-file"};

void AddIfPresent(Files& files, const Files::Path& path, Selection& selection) {
  if (selection.MayExist(files, path)) selection.paths.push_back(path);
}

void AddExtra(Files& files, const Files::Path& path, Selection& selection) {
  if (selection.MayExist(files, path)) selection.extras.push_back(path);
}

void AddKubeadmFiles(Files& files, Selection& selection) {
  for (const char* path : kKubeadmPaths) AddIfPresent(files, path, selection);
  const auto kubeconfigs = ListIds(files, kKubernetesDirectory, ".conf");
  if (!kubeconfigs.ok()) return selection.problems.push_back(kubeconfigs.error().cause());
  for (const std::string& name : *kubeconfigs)
    selection.paths.push_back(Files::Path(kKubernetesDirectory) / (name + ".conf"));
}

// No flag refers to the CA's key, but no certificate can be renewed without it. The suffixes are
// OpenSSL's and cfssl's.
void AddCaKey(Files& files, const Files::Path& certificate, Selection& selection) {
  const std::string stem = certificate.parent_path() / certificate.stem();
  for (const char* suffix : {".key", "-key.pem"}) AddIfPresent(files, stem + suffix, selection);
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
  for (const std::string_view flag : kEtcdFileFlags) {
    const std::string value = etcd.settings.Get(flag);
    if (value.starts_with('/')) {
      selection.paths.emplace_back(value);
      if (flag.ends_with("ca-file")) AddCaKey(files, value, selection);
    } else if (!value.empty()) {
      selection.problems.push_back(etcd.source + " has a relative path in --" + std::string(flag));
    }
  }
}

// Returns whether this host has such a service.
bool AddEtcdServices(Files& files, Selection& selection) {
  if (!selection.CanSee(kUnitDirectory)) return false;
  const auto installed = machine::FindInstalled(files, {.host = HostName(), .manifests = {}});
  if (!installed.ok()) {
    selection.problems.emplace_back("cannot search this host for etcd's settings");
    return false;
  }
  bool has_service = false;
  for (const machine::InstalledEtcd& etcd : *installed) {
    // Any user can start a process, including the daemon, so its flags must not select files.
    if (etcd.runner == machine::Runner::kProcess) continue;
    has_service = true;
    if (!etcd.is_in_container) AddEtcdSettings(files, etcd, selection);
    if (!etcd.k0s_files) continue;
    selection.has_api_server = true;
    const machine::K0sFiles& k0s = *etcd.k0s_files;
    for (const Files::Path& path : {k0s.pki, k0s.config, k0s.encryption_file}) {
      if (!path.empty()) selection.paths.push_back(path);
    }
  }
  return has_service;
}

// kubeadm's other files stay in place while its manifests are moved aside, and so reveal the gap
// even if no earlier version exists.
void FindMissingManifests(Files& files, const std::vector<machine::StaticPod>& containers,
                          bool has_etcd_service, Selection& selection) {
  const auto exists = [&](const char* name) {
    return machine::MayExist(files, Files::Path(kKubernetesDirectory) / name);
  };
  const auto find = [&](const std::string& name) {
    return std::ranges::find(containers, name, &machine::StaticPod::container);
  };
  std::vector<std::string> expected;
  if (exists("controller-manager.conf") && exists("scheduler.conf"))
    expected = {"kube-apiserver", "kube-controller-manager", "kube-scheduler"};
  const auto api_server = find("kube-apiserver");
  if (api_server != containers.end()) selection.has_api_server = true;
  const std::string* servers =
      api_server != containers.end() ? api_server->Flag("etcd-servers") : nullptr;
  const auto is_loopback = [](std::string_view url) {
    return machine::IsLoopbackUrl(std::string(url));
  };
  const bool uses_external_etcd =
      servers != nullptr && std::ranges::none_of(Split(*servers, ','), is_loopback);
  if (exists("pki/etcd/peer.key") && !has_etcd_service && !uses_external_etcd)
    expected.insert(expected.begin(), "etcd");

  for (const std::string& name : expected) {
    const Files::Path manifest = Files::Path(kManifestDirectory) / (name + ".yaml");
    if (find(name) == containers.end() && std::ranges::count(selection.manifests, manifest) == 0)
      selection.missing_manifests.push_back(manifest);
  }
}

// A mounted directory can be too large, or have files that nothing reads. By listing paths in it,
// the user says which ones are needed.
void DemoteMounts(const std::vector<Files::Path>& configured, Selection& selection) {
  std::erase_if(selection.mounted, [&](const Files::Path& mount) {
    const bool is_demoted = mount == kKubernetesDirectory ||
                            std::ranges::any_of(configured, [&](const Files::Path& path) {
                              return datadir::IsWithin(path, mount);
                            });
    if (is_demoted) selection.extras.push_back(mount);
    return is_demoted;
  });
}

}  // namespace

Selection Discover(Files& files, const std::vector<Files::Path>& configured,
                   const std::vector<Files::Path>& visible) {
  Selection selection{.excluded = {kExcludedPrefixes.begin(), kExcludedPrefixes.end()},
                      .manifest_directories = {kManifestDirectory},
                      .visible = visible};
  AddKubeadmFiles(files, selection);
  AddKubelet(files, selection);
  const std::vector<machine::StaticPod> containers = AddStaticPods(files, selection);
  const bool has_etcd_service = AddEtcdServices(files, selection);
  FindMissingManifests(files, containers, has_etcd_service, selection);

  selection.paths.insert(selection.paths.end(), configured.begin(), configured.end());
  DemoteMounts(configured, selection);
  AddExtra(files, kKubernetesDirectory, selection);
  if (has_etcd_service) AddExtra(files, kKubesprayEtcdDirectory, selection);
  if (selection.has_api_server) {
    for (const char* path : kLoadBalancerDirectories) AddExtra(files, path, selection);
  }
  return selection;
}

}  // namespace warden::host_files
