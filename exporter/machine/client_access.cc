#include "exporter/machine/client_access.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "exporter/datadir/data_directory.h"

namespace warden::machine {
namespace {

constexpr std::uint16_t kDefaultClientPort = 2379;
constexpr std::array<const char*, 5> kDefaultCaFiles = {
    "/etc/kubernetes/pki/etcd/ca.crt", "/etc/ssl/etcd/ssl/ca.pem",
    "/var/lib/rancher/k3s/server/tls/etcd/server-ca.crt",
    "/var/lib/rancher/rke2/server/tls/etcd/server-ca.crt", "/system/secrets/etcd/ca.crt"};

// Adds the client certificate that an installer has put next to the CA. Kubespray names it after
// the host.
void AddInstallerClientCert(Files& files, const std::string& host_name, config::TlsConfig& tls) {
  const std::array<std::pair<std::string, std::string>, 4> pairs = {
      {{"healthcheck-client.crt", "healthcheck-client.key"},
       {"admin-" + host_name + ".pem", "admin-" + host_name + "-key.pem"},
       {"client.crt", "client.key"},
       {"admin.crt", "admin.key"}}};
  const Files::Path directory = tls.ca_file.parent_path();
  for (const auto& [certificate, key] : pairs) {
    if (!MayExist(files, directory / certificate) || !MayExist(files, directory / key)) continue;
    tls.cert_file = directory / certificate;
    tls.key_file = directory / key;
    return;
  }
}

config::TlsConfig FindTlsFiles(Files& files, const InstalledEtcd& etcd, const std::string& host) {
  config::TlsConfig tls;
  tls.ca_file = etcd.server_tls.ca_file;
  if (tls.ca_file.empty()) {  // etcd does not require client certificates
    for (const char* name : {"ca.crt", "ca.pem"}) {
      const Files::Path beside = etcd.server_tls.cert_file.parent_path() / name;
      if (beside.is_absolute() && Exists(files, beside).IgnoreError("the system CAs apply") == true)
        tls.ca_file = beside;
    }
    return tls;
  }
  constexpr std::string_view kMember = "member-";
  const std::string server = etcd.server_tls.cert_file.stem().string();
  AddInstallerClientCert(files, server.starts_with(kMember) ? server.substr(kMember.size()) : host,
                         tls);
  // A server certificate usually allows client authentication too, as etcd's gateway needs that.
  return tls.cert_file.empty() ? etcd.server_tls : tls;
}

// Prefers the plaintext default address, which needs no certificates. Otherwise uses an advertised
// URL, because the server certificate is issued for it.
std::optional<config::Endpoint> ChooseEndpoint(const InstalledEtcd& etcd) {
  for (const std::string& url : etcd.listen_client_urls) {
    const auto endpoint = config::ParseEndpoint(url);
    if (endpoint.ok() && IsPlainDefault(*endpoint)) {
      return *config::ParseEndpoint("http://127.0.0.1:2379");
    }
  }
  for (const auto* urls : {&etcd.client_urls, &etcd.listen_client_urls}) {
    for (const std::string& url : *urls) {
      if (auto endpoint = config::ParseEndpoint(url); endpoint.ok()) return *std::move(endpoint);
    }
  }
  return std::nullopt;
}

}  // namespace

bool HasDefaultPort(const config::Endpoint& endpoint) {
  const std::optional<config::HostAndPort> address = config::AddressOf(endpoint);
  return address && address->port == kDefaultClientPort;
}

bool IsDefaultAddress(const config::Endpoint& endpoint) {
  if (!HasDefaultPort(endpoint)) return false;
  const std::string host = config::AddressOf(endpoint).value_or(config::HostAndPort()).host;
  return host == "127.0.0.1" || host == "localhost" || host == "0.0.0.0" || host == "::";
}

bool IsPlainDefault(const config::Endpoint& endpoint) {
  return !endpoint.tls && IsDefaultAddress(endpoint);
}

std::vector<ClientAccess> FindClientAccess(Files& files,
                                           const std::vector<InstalledEtcd>& installed,
                                           const std::string& host) {
  std::vector<ClientAccess> found;
  for (const InstalledEtcd& etcd : installed) {
    const std::optional<config::Endpoint> endpoint = ChooseEndpoint(etcd);
    // A process without a service on a non-default port is probably an experiment or a drill.
    if (!endpoint || etcd.is_hint ||
        (etcd.runner == Runner::kProcess && !HasDefaultPort(*endpoint)))
      continue;
    // A distribution creates its certificates at its first start.
    if (!etcd.distribution.empty() && !MayExist(files, etcd.server_tls.ca_file) &&
        !MayExist(files, etcd.data_dir)) {
      continue;
    }
    found.push_back({.source = etcd.source,
                     .endpoint = *endpoint,
                     .tls = endpoint->tls ? FindTlsFiles(files, etcd, host) : config::TlsConfig(),
                     .advertised = etcd.client_urls,
                     .has_data = MayExist(files, datadir::DatabaseIn(etcd.data_dir))});
  }
  if (std::ranges::any_of(found, [](const auto& each) { return each.endpoint.tls; })) return found;
  for (const Files::Path ca_path : kDefaultCaFiles) {
    ClientAccess usual{.source = ca_path.parent_path().string(),
                       .endpoint = *config::ParseEndpoint("https://127.0.0.1:2379")};
    usual.tls.ca_file = ca_path;
    AddInstallerClientCert(files, host, usual.tls);
    if (!MayExist(files, ca_path) || usual.tls.cert_file.empty()) continue;
    found.push_back(std::move(usual));
    break;
  }
  return found;
}

}  // namespace warden::machine
