#include "exporter/machine/kubeadm_checks.h"

#include "exporter/base/ip_address.h"
#include "exporter/base/socket.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/machine/listens.h"

namespace warden::machine {

Status CheckKubeadmPki(Files& files, const std::string& source, const config::TlsConfig& tls) {
  if (source != kKubeadmEtcdManifest) return {};
  for (const Files::Path& file : {tls.ca_file, tls.cert_file, tls.key_file}) {
    if (!datadir::IsWithin(file, "/etc/kubernetes/pki") || MayExist(files, file)) continue;
    const Invocation extract{
        .command = "files extract",
        .arguments = {"--destination", "URL", "--key-file", "recovery.key", "--output", "/"}};
    const Remedy remedy =
        Remedy("if the control plane's files were backed up, run ", extract, " on that node")
            .Then({", and then restart its etcd, kube-apiserver, kube-controller-manager and "
                   "etcd-warden pods; see ",
                   {"help", {"lost-control-plane#if-only-the-certificates-are-lost"}}});
    return {Code::kNotFound, file.string() + " is missing", remedy, kLostPki};
  }
  return {};
}

Status CheckPodAddresses(const InstalledEtcd& etcd) {
  if (etcd.runner != Runner::kStaticPod || etcd.is_in_container) return {};
  for (const char* setting : {"listen-peer-urls", "listen-client-urls"}) {
    for (const std::string& url : etcd.settings.GetList(setting)) {
      const Result<HostAndPort> address = ParseHostAndPort(url);
      const Result<IpAddress> ip = ParseIpAddress(address.ok() ? address->host : "");
      if (!ip.ok() || !IsForeignAddress(*ip)) continue;
      return {
          Code::kFailedPrecondition,
          "etcd's manifest listens on " + address->host + ", which is not an address of this host",
          Remedy("give the node that address, or see ",
                 {"help", {"lost-control-plane#if-the-address-has-changed"}})};
    }
  }
  return {};
}

}  // namespace warden::machine
