// Finds the endpoint and TLS files with which a client can connect to an etcd on this host.
#pragma once

#include <string>
#include <vector>

#include "exporter/base/files.h"
#include "exporter/config/config.h"
#include "exporter/machine/installed.h"

namespace warden::machine {

struct ClientAccess {
  std::string source;  // as InstalledEtcd::source, or the directory of the certificates
  config::Endpoint endpoint;
  config::TlsConfig tls = {};
  std::vector<std::string> advertised = {};            // the client URLs in the member list
  std::vector<config::Endpoint> other_endpoints = {};  // of members in other containers
  bool has_data = false;                               // this etcd has run
};

// Whether the URL refers to 127.0.0.1:2379, with or without TLS.
bool IsDefaultAddress(const config::Endpoint& endpoint);
bool IsPlainDefault(const config::Endpoint& endpoint);  // the same, without TLS
bool HasDefaultPort(const config::Endpoint& endpoint);

// Returns an entry for each etcd whose settings are known. If none of them uses TLS, adds an entry
// for the certificates of kubeadm, Kubespray, K3s, RKE2 or Talos at their default paths.
// Inaccessible files count as existing, so that the resulting error can suggest sudo.
std::vector<ClientAccess> FindClientAccess(Files& files,
                                           const std::vector<InstalledEtcd>& installed,
                                           const std::string& host);

}  // namespace warden::machine
