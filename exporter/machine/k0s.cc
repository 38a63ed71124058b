#include "exporter/machine/k0s.h"

#include <algorithm>

#include "exporter/datadir/data_directory.h"

namespace warden::machine {

bool IsK0sController(const Launch& launch) {
  return launch.Program() == kK0s && std::ranges::count(launch.command, "controller") > 0;
}

std::optional<Result<InstalledEtcd>> DescribeK0s(Files& files, const Launch& launch) {
  ProgramFlags flags = ReadFlags(launch.command);
  flags.emplace("data-dir", "/var/lib/k0s");
  const Files::Path top = datadir::Shortest(launch.directory / flags.at("data-dir"));
  // k0s creates this certificate only if it manages etcd itself.
  if (files.Stat(top / "pki/etcd/server.crt").status().code() == Code::kNotFound)
    return std::nullopt;
  InstalledEtcd etcd;
  etcd.distribution = kK0s;
  etcd.data_dir = top / "etcd";
  etcd.program = top / "bin/etcd";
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
