#include "exporter/machine/describe.h"

#include <utility>

#include "exporter/base/text.h"
#include "exporter/datadir/data_directory.h"

namespace warden::machine {
namespace {

class PathResolver {
 public:
  PathResolver(const Launch& launch, const HostPaths& to_host)
      : launch_(launch), to_host_(to_host) {}

  Result<Files::Path> OnHost(const std::string& value, const std::string& what) const {
    const Files::Path path = datadir::Shortest(launch_.directory / value);
    if (!to_host_) return path;
    if (std::optional<Files::Path> on_host = to_host_(path)) return *std::move(on_host);
    return NotUnderstood("etcd runs in a container, and no volume contains its " + what);
  }
  // Returns an empty path if the setting is missing or no volume contains the file.
  Files::Path OrEmpty(const std::string& value) const {
    const Result<Files::Path> path = OnHost(value, "");
    return value.empty() || !path.ok() ? Files::Path() : *path;
  }

 private:
  const Launch& launch_;
  const HostPaths& to_host_;
};

}  // namespace

Result<InstalledEtcd> DescribeLaunch(const SettingsFiles& files, const Launch& launch,
                                     const HostPaths& to_host) {
  const PathResolver paths(launch, to_host);
  InstalledEtcd etcd;
  etcd.is_in_container = static_cast<bool>(to_host);
  etcd.settings = {.flags = ReadFlags(launch.command), .environment = launch.environment};
  const EtcdSettings& settings = etcd.settings;
  if (const std::string named = settings.Get("config-file"); !named.empty()) {
    WARDEN_ASSIGN_OR_RETURN(const Files::Path file, paths.OnHost(named, "configuration file"));
    WARDEN_ASSIGN_OR_RETURN(const std::string text, files.Read(file));
    WARDEN_ASSIGN_OR_RETURN(etcd.settings.file, ParseEtcdFile(text, file.string()));
    etcd.settings_files = {file};
  }
  etcd.name = settings.Get("name");
  etcd.peer_urls = settings.GetList("initial-advertise-peer-urls");
  etcd.initial_cluster = settings.Get("initial-cluster");
  etcd.joins = settings.Get("initial-cluster-state") == "existing";
  std::string data = settings.Get("data-dir");
  if (to_host && !data.starts_with('/')) {
    return NotUnderstood("etcd runs in a container, whose image determines the data directory",
                         {"changing the container's settings can delete its data. First copy the "
                          "data to a volume, then point an absolute --data-dir at the copy; for "
                          "Docker, see ",
                          {"help", {"compose"}}});
  }
  if (data.empty()) data = (etcd.name.empty() ? "default" : etcd.name) + ".etcd";
  WARDEN_ASSIGN_OR_RETURN(etcd.data_dir, paths.OnHost(data, "data directory"));
  if (const std::string log = settings.Get("wal-dir"); !log.empty()) {
    WARDEN_ASSIGN_OR_RETURN(etcd.wal_dir, paths.OnHost(log, "WAL directory"));
  }
  etcd.peer_cert_file = paths.OrEmpty(settings.Get("peer-cert-file"));
  etcd.peer_ca_file = paths.OrEmpty(settings.Get("peer-trusted-ca-file"));
  etcd.client_urls = settings.GetList("advertise-client-urls");
  etcd.listen_client_urls = settings.GetList("listen-client-urls");
  if (etcd.listen_client_urls.empty()) etcd.listen_client_urls = {"http://localhost:2379"};
  etcd.server_tls.ca_file = paths.OrEmpty(settings.Get("trusted-ca-file"));
  etcd.server_tls.cert_file = paths.OrEmpty(settings.Get("cert-file"));
  etcd.server_tls.key_file = paths.OrEmpty(settings.Get("key-file"));
  if (!to_host && !launch.command.empty()) etcd.program = launch.command.front();
  return etcd;
}

}  // namespace warden::machine
