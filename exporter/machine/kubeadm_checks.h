// Detects two problems on a kubeadm node that restoring etcd's data cannot fix.
#pragma once

#include <string>

#include "exporter/base/files.h"
#include "exporter/machine/installed.h"

namespace warden::machine {

inline constexpr const char* kKubeadmEtcdManifest = "/etc/kubernetes/manifests/etcd.yaml";
inline constexpr ErrorReason kLostPki{"lost_pki"};

// Fails with kLostPki if `source` is kubeadm's static pod, and one of the files in `tls` is missing
// from /etc/kubernetes/pki. The remedy leads to the saved files.
Status CheckKubeadmPki(Files& files, const std::string& source, const config::TlsConfig& tls);

// Fails if etcd is a static pod that listens on an IP address which this host does not have.
Status CheckPodAddresses(const InstalledEtcd& etcd);

}  // namespace warden::machine
