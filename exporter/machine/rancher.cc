#include "exporter/machine/rancher.h"

#include <algorithm>
#include <string>
#include <vector>

#include "exporter/base/text.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/machine/describe.h"

namespace warden::machine {
namespace {

// Flags override the configuration files, and later files override earlier ones.
Result<ProgramFlags> ReadRancherSettings(const SettingsFiles& files, const Launch& launch) {
  ProgramFlags flags = ReadFlags(launch.command);
  if (flags.contains("d")) flags["data-dir"] = flags["d"];
  const std::string prefix = launch.Program() == kK3s ? "K3S_" : "RKE2_";
  std::string main = "/etc/rancher/" + launch.Program() + "/config.yaml";
  if (flags.contains("config") || flags.contains("c")) main = flags["config"] + flags["c"];
  WARDEN_ASSIGN_OR_RETURN(const std::string named, launch.Variable(prefix + "CONFIG_FILE"));
  if (!named.empty()) main = named;
  WARDEN_ASSIGN_OR_RETURN(std::vector<Files::Path> paths, files.Match(main + ".d/*.y*ml"));
  std::ranges::reverse(paths);
  paths.emplace_back(main);
  for (const Files::Path& path : paths) {
    const Result<std::string> text = files.Read(path);
    if (text.status().code() == Code::kNotFound) continue;
    if (!text.ok()) return text.error();
    WARDEN_ASSIGN_OR_RETURN(ProgramFlags more, ParseEtcdFile(*text, path.string()));
    flags.merge(more);
  }
  WARDEN_ASSIGN_OR_RETURN(const std::string data, launch.Variable(prefix + "DATA_DIR"));
  if (!data.empty()) flags.emplace("data-dir", data);
  flags.emplace("data-dir", "/var/lib/rancher/" + launch.Program());
  return flags;
}

// The server writes etcd's configuration file at each start. After joining a cluster, older servers
// have their peer URL only in `initial-cluster`.
void AddAddresses(const SettingsFiles& files, InstalledEtcd& etcd) {
  const Result<InstalledEtcd> written = DescribeLaunch(
      files, {.command = {"etcd", "--config-file=" + (etcd.data_dir / "config").string()}});
  if (!written.ok()) return;
  etcd.client_urls = written->client_urls;
  etcd.peer_urls = written->peer_urls;
  if (!etcd.peer_urls.empty()) return;
  for (const std::string_view entry : Split(written->initial_cluster, ',')) {
    if (entry.starts_with(etcd.name + "="))
      etcd.peer_urls.emplace_back(entry.substr(etcd.name.size() + 1));
  }
}

}  // namespace

bool IsRancherServer(const Launch& launch) {
  return (launch.Program() == kK3s || launch.Program() == kRke2) &&
         std::ranges::count(launch.command, "server") > 0;
}

std::optional<Result<InstalledEtcd>> DescribeRancher(const SettingsFiles& files,
                                                     const Launch& launch) {
  const Result<ProgramFlags> flags = ReadRancherSettings(files, launch);
  if (!flags.ok()) return flags.error();
  InstalledEtcd etcd;
  etcd.data_dir = datadir::Shortest(launch.directory / flags->at("data-dir") / "server/db/etcd");
  // K3s with SQLite also creates etcd's directory, but no `member` directory in it.
  const auto exists = [&](const Files::Path& path) { return MayExist(files.files(), path); };
  const bool has_data =
      exists(etcd.data_dir / "member") ||
      (exists(etcd.data_dir) && !exists(etcd.data_dir.parent_path() / "state.db"));
  const bool has_etcd = launch.Program() == kRke2 || flags->contains("cluster-init") ||
                        flags->contains("server") || launch.environment.contains("K3S_URL") ||
                        has_data;
  const EtcdSettings settings{.flags = *flags};
  // The data of a member counts for more than this setting.
  const bool is_external =
      !settings.Get("datastore-endpoint").empty() && !exists(etcd.data_dir / "member");
  if (!has_etcd || is_external || settings.IsOn("disable-etcd")) return std::nullopt;
  const std::string snapshots = settings.Get("etcd-snapshot-dir");
  etcd.snapshot_dir =
      snapshots.empty() ? etcd.data_dir.parent_path() / "snapshots" : launch.directory / snapshots;
  const Result<std::string> name = files.Read(etcd.data_dir / "name");
  if (name.ok()) etcd.name = Trim(*name);
  etcd.distribution = launch.Program();
  etcd.distribution_binary = launch.command.front();
  AddAddresses(files, etcd);
  const Files::Path tls = etcd.data_dir.parent_path().parent_path() / "tls/etcd";
  etcd.listen_client_urls = {"https://127.0.0.1:2379"};
  etcd.server_tls.ca_file = tls / "server-ca.crt";
  etcd.server_tls.cert_file = tls / "server-client.crt";
  etcd.server_tls.key_file = tls / "server-client.key";
  return etcd;
}

}  // namespace warden::machine
