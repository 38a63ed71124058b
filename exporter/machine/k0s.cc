#include "exporter/machine/k0s.h"

#include <algorithm>
#include <initializer_list>
#include <string_view>
#include <vector>

#include "exporter/base/ip_address.h"
#include "exporter/base/socket.h"
#include "exporter/base/x509.h"
#include "exporter/config/config.h"
#include "exporter/config/yaml.h"
#include "exporter/datadir/data_directory.h"

namespace warden::machine {
namespace {

constexpr std::size_t kK0sFileBytesMax = std::size_t{1} << 20;
constexpr std::uint16_t kK0sPeerPort = 2380;

// k0s can choose the peer address at startup, and then issues the peer certificate for it. A
// certificate that was copied from a lost host says nothing about this one.
std::vector<std::string> ReadK0sPeerUrls(Files& files, const Files::Path& certificate) {
  const auto text = files.ReadAll(certificate, kK0sFileBytesMax);
  const auto parsed = ParseCertificates(text.ok() ? *text : "", certificate.string());
  const std::string address = parsed.ok() ? CommonNameOf(parsed->front()) : "";
  const Result<IpAddress> ip = ParseIpAddress(address);
  if (!ip.ok() || IsForeignAddress(*ip)) return {};
  return {"https://" + config::Format({address, kK0sPeerPort})};
}

// Often only root may read the file, so a failure does not hide the member.
void AddK0sSettings(Files& files, const Files::Path& file, InstalledEtcd& etcd) {
  const auto text = IfPresent(files.ReadAll(file, kK0sFileBytesMax));
  if (!text.ok()) return;
  config::Problems problems;
  const auto root = config::ReadYaml(text->value_or("{}"), problems);
  const auto find = [&](std::initializer_list<std::string_view> keys) {
    const config::TreeNode* node = root.get();
    for (const std::string_view key : keys) node = node == nullptr ? nullptr : node->Find(key);
    return node;
  };
  if (const auto* name = find({"spec", "storage", "etcd", "extraArgs", "name"}))
    etcd.name = name->text;
  // Raw arguments could refer to encryption keys too.
  if (!problems.ToStatus(file.string()).ok() || find({"spec", "api", "rawArgs"}) != nullptr) return;
  K0sFiles& needed = etcd.k0s_files.emplace(K0sFiles{.pki = etcd.data_dir.parent_path() / "pki"});
  if (text->has_value()) needed.config = file;
  if (const auto* keys = find({"spec", "api", "extraArgs", "encryption-provider-config"}))
    needed.encryption_file = keys->text;
}

}  // namespace

bool IsK0sController(const Launch& launch) {
  return launch.Program() == kK0s && std::ranges::count(launch.command, "controller") > 0;
}

std::optional<Result<InstalledEtcd>> DescribeK0s(Files& files, const Launch& launch) {
  ProgramFlags flags = ReadFlags(launch.command);
  flags.emplace("data-dir", "/var/lib/k0s");
  flags.emplace("config", flags.contains("c") ? flags["c"] : "/etc/k0s/k0s.yaml");
  const Files::Path top = datadir::Shortest(launch.directory / flags.at("data-dir"));
  // k0s creates this certificate only if it manages etcd itself.
  if (files.Stat(top / "pki/etcd/server.crt").status().code() == Code::kNotFound)
    return std::nullopt;
  InstalledEtcd etcd;
  etcd.distribution = kK0s;
  etcd.data_dir = top / "etcd";
  etcd.program = top / "bin/etcd";
  etcd.distribution_binary = launch.command.front();
  etcd.peer_urls = ReadK0sPeerUrls(files, top / "pki/etcd/peer.crt");
  AddK0sSettings(files, launch.directory / flags.at("config"), etcd);
  WARDEN_ASSIGN_OR_RETURN(const auto account, FindAccount(files, "etcd", ""));
  if (account) etcd.user = "etcd";
  etcd.listen_client_urls = etcd.client_urls = {"https://127.0.0.1:2379"};
  etcd.server_tls.ca_file = top / "pki/etcd/ca.crt";
  // k0s's own commands connect to etcd with this certificate.
  etcd.server_tls.cert_file = top / "pki/apiserver-etcd-client.crt";
  etcd.server_tls.key_file = top / "pki/apiserver-etcd-client.key";
  return etcd;
}

}  // namespace warden::machine
