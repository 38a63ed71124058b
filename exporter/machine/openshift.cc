#include "exporter/machine/openshift.h"

#include <array>
#include <string>
#include <utility>

#include "exporter/machine/describe.h"
#include "exporter/machine/static_pod.h"

namespace warden::machine {
namespace {

// disable-etcd.sh moves the manifest from the first path to the second.
constexpr std::array<const char*, 2> kOpenShiftManifests = {
    "/etc/kubernetes/manifests/etcd-pod.yaml", "/home/core/assets/manifests-stopped/etcd-pod.yaml"};

Result<InstalledEtcd> DescribeOpenShift(const SettingsFiles& files, const Files::Path& manifest) {
  WARDEN_ASSIGN_OR_RETURN(const std::string text, files.Read(manifest));
  WARDEN_ASSIGN_OR_RETURN(const StaticPod pod, ParseStaticPod(text, "etcd", manifest));
  const auto find = [&pod](const std::string& variable) -> Result<Files::Path> {
    const auto value = pod.environment.find(variable);
    const auto path = value == pod.environment.end() ? std::nullopt : pod.HostPath(value->second);
    if (!path) return NotUnderstood("no pod volume contains the path in " + variable);
    return *path;
  };
  InstalledEtcd etcd;
  etcd.source = manifest.string();
  etcd.runner = Runner::kStaticPod;
  etcd.distribution = kOpenShift;
  etcd.listen_client_urls = {"https://127.0.0.1:2379"};
  WARDEN_ASSIGN_OR_RETURN(etcd.data_dir, find("ETCD_DATA_DIR"));
  // OpenShift's own scripts connect to etcd with the node's peer certificate.
  WARDEN_ASSIGN_OR_RETURN(etcd.server_tls.ca_file, find("ETCDCTL_CACERT"));
  WARDEN_ASSIGN_OR_RETURN(etcd.server_tls.cert_file, find("ETCDCTL_CERT"));
  WARDEN_ASSIGN_OR_RETURN(etcd.server_tls.key_file, find("ETCDCTL_KEY"));
  return etcd;
}

}  // namespace

std::optional<InstalledEtcd> FindOpenShift(const SettingsFiles& files) {
  const auto is_openshift =
      Exists(files.files(), "/etc/kubernetes/static-pod-resources")
          .IgnoreError("FindStaticPods reports an unreadable /etc/kubernetes");
  if (is_openshift != true) return std::nullopt;
  for (const char* manifest : kOpenShiftManifests) {
    if (!MayExist(files.files(), manifest)) continue;
    Result<InstalledEtcd> etcd = DescribeOpenShift(files, manifest);
    return etcd.ok() ? *std::move(etcd) : UnknownEtcd(Runner::kStaticPod, manifest, etcd.error());
  }
  return std::nullopt;
}

}  // namespace warden::machine
