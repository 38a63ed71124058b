#include "exporter/workload/container_list.h"

#include <algorithm>
#include <utility>

#include "exporter/base/environment.h"
#include "exporter/base/text.h"
#include "exporter/machine/container.h"
#include "exporter/machine/listens.h"
#include "exporter/machine/peer_checks.h"
#include "exporter/machine/unit_syntax.h"
#include "exporter/workload/client.h"

namespace warden::workload {
namespace {

constexpr int kListTries = 4;

std::string NetworkOf(const ParsedJson& object) {
  const ParsedJson& networks = At(object, "NetworkSettings/Networks");
  std::string mode = TextAt(object, "HostConfig/NetworkMode");
  return mode == "host" || networks.empty() ? mode : networks.begin().key();
}

bool ShareANetwork(const ParsedJson& one, const ParsedJson& other) {
  const auto networks = At(one, "NetworkSettings/Networks").items();
  const auto is_shared = [&](const auto& network) {
    return At(other, "NetworkSettings/Networks").contains(network.key());
  };
  return NetworkOf(one) == NetworkOf(other) ||
         std::any_of(networks.begin(), networks.end(), is_shared);
}

std::string FindPublishedPort(const ParsedJson& object, const machine::InstalledEtcd& etcd) {
  const auto listens = machine::ParseHostAndPort(etcd.listen_client_urls.front());
  const std::string port = listens.ok() ? std::to_string(listens->port) : "2379";
  for (const char* place : {"NetworkSettings/Ports", "HostConfig/PortBindings"}) {
    const ParsedJson& ports = At(object, place);
    if (!ports.contains(port + "/tcp")) continue;
    for (const ParsedJson& binding : ports[port + "/tcp"]) {
      const std::string host = TextAt(binding, "HostIp");
      if (TextAt(binding, "HostPort").empty() || host.find(':') != std::string::npos) continue;
      return (host.empty() || host == "0.0.0.0" ? "127.0.0.1" : host) + ":" +
             TextAt(binding, "HostPort");
    }
  }
  return "";
}

std::optional<EtcdContainer> ReadEtcdContainer(Files& files, const ParsedJson& object) {
  std::string name = TextAt(object, "Name");
  if (name.starts_with('/')) name.erase(0, 1);
  EtcdContainer found{.name = name, .object = object, .network = NetworkOf(object)};
  machine::WorkloadEtcd& workload = found.workload;
  workload.source = "container/" + name;
  workload.command = FindStrings(object, "Args");
  // Podman repeats the binary in Args if it has no arguments.
  if (workload.command != Words{TextAt(object, "Path")})
    workload.command.insert(workload.command.begin(), TextAt(object, "Path"));
  machine::ProgramFlags variables;
  for (const std::string& each : FindStrings(At(object, "Config"), "Env"))
    machine::Assign(each, variables);
  workload.environment = {variables.begin(), variables.end()};
  workload.environment.emplace("HOSTNAME", TextAt(object, "Config/Hostname"));
  // A file outside of the volumes can be reached while the container runs.
  const std::string root = "/proc/" + DumpJson(Json(At(object, "State/Pid"))) + "/root";
  std::vector<machine::Volume> volumes = {{root, "/"}};
  for (const ParsedJson& mount : At(object, "Mounts")) {
    if (TextAt(mount, "Type") == "tmpfs") continue;
    volumes.push_back({TextAt(mount, "Source"), TextAt(mount, "Destination")});
    workload.volumes.emplace_back(TextAt(mount, "Destination"));
  }
  const Files::Path binary = workload.command.front();
  const std::string image = Files::Path(TextAt(object, "Config/Image")).filename();
  const bool has_image = image.substr(0, image.find_first_of(":@")) == "etcd";
  const bool is_helper = name.ends_with("-etcd-warden") || binary.filename() == "etcd-warden";
  const bool is_of_kubelet = At(object, "Config/Labels").contains("io.kubernetes.pod.name");
  const bool is_tool =
      binary.filename() == "etcdctl" || binary.filename() == "etcdutl" ||
      FindString(At(object, "Config/Labels"), "com.docker.compose.oneoff") == "True";
  if ((binary.filename() != "etcd" && !has_image) || is_helper || is_of_kubelet || is_tool)
    return std::nullopt;
  const auto to_host = [&](const Files::Path& path) { return machine::FindOnHost(volumes, path); };
  Result<machine::InstalledEtcd> etcd = machine::DescribeWorkloadEtcd(files, workload, to_host);
  if (etcd.ok()) {
    found.etcd = *std::move(etcd);
  } else {
    found.etcd = machine::UnknownEtcd(machine::Runner::kWorkload, workload.source, etcd.error());
    found.etcd.listen_client_urls = {"http://0.0.0.0:2379"};
  }
  const auto is_in_root = [&](const Files::Path& path) { return path.string().starts_with(root); };
  found.lacks_volume = workload.volumes.empty() || is_in_root(found.etcd.data_dir) ||
                       is_in_root(found.etcd.wal_dir.value_or(""));
  found.published = FindPublishedPort(object, found.etcd);
  return found;
}

std::string ProjectOf(const ParsedJson& object) {
  return FindString(At(object, "Config/Labels"), "com.docker.compose.project").value_or("");
}

bool AreInOtherProjects(const ParsedJson& one, const ParsedJson& other) {
  return !ProjectOf(one).empty() && !ProjectOf(other).empty() && ProjectOf(one) != ProjectOf(other);
}

// Two Compose projects with the same services can share a network.
bool IsSameServiceInOtherProject(const EtcdContainer& other, const EtcdContainer& member,
                                 const std::vector<EtcdContainer>& all) {
  return AreInOtherProjects(member.object, other.object) &&
         std::ranges::any_of(all, [&](const EtcdContainer& each) {
           return ProjectOf(each.object) == ProjectOf(member.object) &&
                  each.etcd.name == other.etcd.name;
         });
}

bool ListsAsPeer(const EtcdContainer& one, const EtcdContainer& other) {
  const std::vector<std::string_view> entries = Split(one.etcd.initial_cluster, ',');
  return ShareANetwork(one.object, other.object) &&
         std::ranges::any_of(other.etcd.peer_urls, [&](const std::string& url) {
           const bool is_unique = one.network == "host" || !machine::IsLoopbackUrl(url);
           return is_unique && std::ranges::count(entries, other.etcd.name + "=" + url) > 0;
         });
}

// The aliases of the member that also lead to a running etcd of another cluster in this network.
Words FindSharedAliases(const EtcdContainer& member, const std::string& network,
                        const std::vector<EtcdContainer>& non_members) {
  const auto aliases_of = [&](const EtcdContainer& each) {
    const ParsedJson& networks = At(each.object, "NetworkSettings/Networks");
    return networks.contains(network) ? FindStrings(networks[network], "Aliases") : Words();
  };
  Words shared = aliases_of(member);
  std::erase_if(shared, [&](const std::string& alias) {
    return std::ranges::none_of(non_members, [&](const EtcdContainer& each) {
      return At(each.object, "State/Running") == true &&
             std::ranges::count(aliases_of(each), alias) > 0;
    });
  });
  return shared;
}

// A helper joins a single network. It must reach all members there, under names that no other etcd
// uses.
void ChooseSharedNetwork(std::vector<EtcdContainer>& members,
                         std::vector<EtcdContainer> non_members) {
  if (members.front().network == "host") return;
  std::erase_if(non_members, [&](const EtcdContainer& each) {
    return std::ranges::count(members, each.name, &EtcdContainer::name) > 0;
  });
  for (const auto& network : At(members.front().object, "NetworkSettings/Networks").items()) {
    const auto is_in = [&](const EtcdContainer& each) {
      return At(each.object, "NetworkSettings/Networks").contains(network.key());
    };
    if (!std::ranges::all_of(members, is_in)) continue;
    bool is_clear = true;
    for (EtcdContainer& each : members) {
      each.network = network.key();
      each.shared_aliases = FindSharedAliases(each, network.key(), non_members);
      is_clear = is_clear && each.shared_aliases.empty();
    }
    if (is_clear) return;
  }
}

// Takes the first container and all that are connected with it out of the list.
std::vector<EtcdContainer> TakeCluster(std::vector<EtcdContainer>& left,
                                       const std::vector<EtcdContainer>& all) {
  std::vector<EtcdContainer> members = {left.front()};
  left.erase(left.begin());
  for (std::size_t i = 0; i < members.size(); ++i) {
    const EtcdContainer member = members[i];
    std::erase_if(left, [&](const EtcdContainer& other) {
      if (!ListsAsPeer(member, other) && !ListsAsPeer(other, member)) return false;
      if (IsSameServiceInOtherProject(other, member, all)) return false;
      members.push_back(other);
      return true;
    });
  }
  std::ranges::sort(members, {}, &EtcdContainer::name);
  ChooseSharedNetwork(members, all);
  return members;
}

// A daemon whose own project has an etcd watches that etcd.
bool IsDaemonOf(const ParsedJson& object, const std::vector<EtcdContainer>& members,
                const std::vector<EtcdContainer>& all) {
  const bool serves = Files::Path(TextAt(object, "Path")).filename() == "etcd-warden" &&
                      std::ranges::count(FindStrings(object, "Args"), "serve") > 0;
  const auto is_in_project = [&](const EtcdContainer& each) {
    return !ProjectOf(object).empty() && ProjectOf(each.object) == ProjectOf(object);
  };
  return serves && ShareANetwork(object, members.front().object) &&
         (std::ranges::any_of(members, is_in_project) || std::ranges::none_of(all, is_in_project));
}

Result<ParsedJson> InspectAll(const Client& engine) {
  WARDEN_ASSIGN_OR_RETURN(const std::string ids,
                          engine.Run({"ps", "--all", "--quiet"}, {.limit = Seconds(10)}));
  if (Trim(ids).empty()) return ParsedJson();
  Words words = {"container", "inspect"};
  for (const std::string_view id : Split(Trim(ids), '\n')) words.emplace_back(id);
  return engine.Get(words);
}

}  // namespace

std::optional<machine::ClientAccess> ContainerCluster::FindAccess(Files& files) const {
  std::optional<machine::ClientAccess> access;
  for (const EtcdContainer& member : members) {
    machine::InstalledEtcd etcd = member.etcd;
    if (member.network != "host") {
      if (member.published.empty()) continue;
      const bool has_tls = etcd.listen_client_urls.front().starts_with("https:");
      etcd.client_urls = {(has_tls ? "https://" : "http://") + member.published};
      etcd.listen_client_urls.clear();
    }
    for (machine::ClientAccess& each : machine::FindClientAccess(files, {etcd}, "")) {
      if (each.source != etcd.source) continue;
      if (access) access->other_endpoints.push_back(each.endpoint);
      if (!access) access = std::move(each);
    }
  }
  return access;
}

std::vector<ContainerCluster> GroupContainers(Files& files, const std::string& engine,
                                              const ParsedJson& containers) {
  std::vector<EtcdContainer> left;
  for (const ParsedJson& object : containers) {
    if (auto found = ReadEtcdContainer(files, object)) left.push_back(*std::move(found));
  }
  const std::vector<EtcdContainer> all = left;
  std::vector<ContainerCluster> clusters;
  while (!left.empty()) {
    ContainerCluster cluster{.engine = engine, .members = TakeCluster(left, all)};
    for (const ParsedJson& object : containers) {
      if (IsDaemonOf(object, cluster.members, all)) cluster.daemons.push_back(object);
    }
    clusters.push_back(std::move(cluster));
  }
  return clusters;
}

ContainerListing ListContainerClusters(Files& files) {
  ContainerListing listing;
  // The ports and files of an engine on another host are not reachable.
  const auto has_socket = Exists(files, "/run/docker.sock").IgnoreError("docker will report it");
  const bool has_docker = has_socket.value_or(true) && GetVariable("DOCKER_HOST").empty();
  for (const std::string engine : {"podman", "docker"}) {
    if (!FindProgram(engine) || (engine == "docker" && !has_docker)) continue;
    Result<ParsedJson> containers = InspectAll(Client({engine}));
    // A container can be removed between the two calls.
    for (int tries = 1; tries < kListTries && containers.status().code() == Code::kUnavailable;
         ++tries)
      containers = InspectAll(Client({engine}));
    if (!containers.ok()) {
      listing.failures.push_back(containers.error().message());
      continue;
    }
    for (ContainerCluster& cluster : GroupContainers(files, engine, *containers)) {
      // The docker binary can be a wrapper for Podman, which would list a cluster twice.
      const auto is_same = [&](const ContainerCluster& other) {
        return At(other.members.front().object, "Id") == At(cluster.members.front().object, "Id");
      };
      if (std::ranges::none_of(listing.clusters, is_same))
        listing.clusters.push_back(std::move(cluster));
    }
  }
  return listing;
}

}  // namespace warden::workload
