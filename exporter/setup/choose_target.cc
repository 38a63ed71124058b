#include "exporter/setup/choose_target.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/etcd/membership.h"
#include "exporter/machine/kubeadm_checks.h"

namespace warden::setup {
namespace {

using config::Endpoint;

bool IsPlainDefault(const EtcdCandidate& etcd) {
  return etcd.access && machine::IsPlainDefault(etcd.access->endpoint);
}

std::vector<Endpoint> EndpointsOf(const EtcdCandidate& etcd) {
  if (!etcd.access) return {};
  std::vector<Endpoint> endpoints = {etcd.access->endpoint};
  std::ranges::copy(etcd.access->other_endpoints, std::back_inserter(endpoints));
  return endpoints;
}

bool HasDefaultAddress(const EtcdCandidate& etcd) {
  return std::ranges::any_of(EndpointsOf(etcd), machine::IsDefaultAddress);
}

// Whether a plaintext etcd, running or not, owns 127.0.0.1:2379.
bool IsDefaultInUse(const Candidates& candidates) {
  bool is_down = candidates.default_address.hangs && !candidates.default_address.drops_packets;
  bool is_leftover = false;  // the port now belongs to an etcd with TLS
  for (const EtcdCandidate& etcd : candidates.local) {
    const machine::ClientAccess& access = etcd.access.value();
    if (access.endpoint.tls && machine::HasDefaultPort(access.endpoint)) is_leftover = true;
    if (IsPlainDefault(etcd) && access.has_data) is_down = true;
  }
  return candidates.default_address.responds || (is_down && !is_leftover);
}

// Whether an endpoint of the target leads from this host to the etcd.
bool ConnectsTo(const Target& target, const EtcdCandidate& etcd) {
  return std::ranges::any_of(target.cluster.endpoints, [&](const Endpoint& endpoint) {
    if (etcd.workload) return etcd.workload->Serves(endpoint.url, false);
    return etcd.access && etcd.access->endpoint == endpoint;
  });
}

bool HasNoDaemon(const workload::Workload& workload) {
  const auto daemons = workload.ListDaemons();
  return daemons.ok() && daemons->empty();
}

bool HasRunningDaemon(const workload::Workload& workload) {
  const auto daemons = workload.ListDaemons();
  const auto runs = [](const workload::Daemon& each) { return each.failure.empty(); };
  return daemons.ok() && std::ranges::any_of(*daemons, runs);
}

Remedy ExplainUnpublished(const workload::Workload& workload) {
  const Remedy cause = fmt::format(
      "{} publishes no client port, so it is unreachable from this host; ", workload.Name());
  if (!HasNoDaemon(workload))
    return cause.Then(
        "run all commands except `status` and `recover` in the etcd-warden container");
  if (!workload.CheckStorage().empty()) {
    return cause.Then(
        Remedy("publishing a port recreates the container and can delete its data, so first follow "
               "\"Move the data to volumes\" in ",
               {"help", {"compose"}}));
  }
  return cause.Then(
      Remedy("publish the port, or add etcd-warden to its network: ", {"help", {"compose"}}));
}

Remedy WarnOfUnusedConfig(const Status& failure) {
  return fmt::format("warning: the configuration and its backups are not used: {}{}",
                     failure.cause(),
                     failure.Is(kAccessDenied) ? "; run with sudo to use them" : "");
}

// Prefers the etcd at the usual port: Kubespray can run a second one for Kubernetes events.
Result<const EtcdCandidate*> ChooseByPort(std::vector<const EtcdCandidate*> etcds) {
  const auto rank = [](const EtcdCandidate* each) {
    if (IsPlainDefault(*each)) return 0;  // it does not respond
    return machine::HasDefaultPort(each->access->endpoint) ? 2 : 1;
  };
  const int best = rank(std::ranges::max(etcds, {}, rank));
  std::erase_if(etcds, [&](const EtcdCandidate* each) { return rank(each) < best; });
  // A running etcd and its edited unit can look like two instances, but they share their port.
  const auto has_same_url = [&](const EtcdCandidate* each) {
    return each->access->endpoint.url == etcds.front()->access->endpoint.url;
  };
  if (best == 0 || std::ranges::all_of(etcds, has_same_url)) return etcds.front();
  std::vector<std::string> names;
  names.reserve(etcds.size());
  for (const EtcdCandidate* each : etcds)
    names.push_back(fmt::format("{} at {}", each->access->source, each->access->endpoint.url));
  return Status(Code::kInvalidArgument,
                "this host has several etcd instances: " + Join(names, ", "),
                "choose one with --endpoints and its certificates");
}

// Chooses in two steps: the connection, then the workload or the backups that belong to it.
class TargetChooser {
 public:
  TargetChooser(const TargetFlags& flags, const TargetEnvironment& environment,
                const Candidates& found, std::vector<Remedy>& notes)
      : flags_(flags), environment_(environment), found_(found), notes_(notes) {}

  Result<Target> Choose() {
    Result<Target> connection = ChooseConnection();
    // The defaults of this host say nothing about pods, and must not block a named container.
    const Status ignored = flags_.container.empty() ? Status() : connection.status();
    if ((!flags_.stateful_set.name.empty() || !ignored.ok()) && !HasExplicitConnection())
      connection = DropDefaults();
    WARDEN_ASSIGN_OR_RETURN(Target target, std::move(connection));
    WARDEN_ASSIGN_OR_RETURN(const EtcdCandidate* etcd, ChooseWorkload(target));
    if (etcd != nullptr) WARDEN_RETURN_IF_ERROR(AddWorkload(target, *etcd));
    if (etcd == nullptr && !target.is_named) AddLocalBackups(target.cluster);
    target.config_failure = found_.config.ok() ? found_.skipped_config : found_.config.status();
    Status unused = target.config_failure.ok() ? ignored : target.config_failure;
    // A user who bypasses the file with flags needs no permission to read it.
    const bool is_bypassed = ConfigFileFor(flags_, environment_).empty();
    if (is_bypassed && (target.config_failure.ok() || unused.Is(kAccessDenied))) unused = {};
    if (!unused.ok()) notes_.push_back(WarnOfUnusedConfig(unused));
    return target;
  }

 private:
  // Whether the command line itself says how to connect.
  bool HasExplicitConnection() const {
    return flags_.destination || !flags_.config_file.empty() ||
           (!flags_.explicit_flag.empty() && flags_.specifies_connection());
  }

  Result<Target> DropDefaults() {
    notes_.clear();
    return flags_.explicit_flag.empty() ? Target() : WithUser(Target());
  }

  Result<Target> WithUser(Target target) const {
    if (!flags_.user) return target;
    WARDEN_ASSIGN_OR_RETURN(target.cluster.auth, *flags_.user);
    return target;
  }

  Result<Target> ChooseConnection() {
    if (!flags_.config_file.empty() && !flags_.explicit_flag.empty()) {
      return Status(Code::kInvalidArgument,
                    flags_.explicit_flag +
                        " cannot be used together with --config.file, which has the endpoints and "
                        "their settings");
    }
    if (flags_.destination) return FromDestination(*flags_.destination);
    if (!flags_.cluster.empty() && !flags_.explicit_flag.empty())
      return Status(Code::kInvalidArgument, "--cluster needs --config.file");
    const std::string file = ConfigFileFor(flags_, environment_);
    if (flags_.specifies_config()) return FromConfig(file, flags_.cluster);
    if (flags_.has_endpoints || (flags_.has_tls && flags_.specifies_workload()))
      return FromEtcdctl();
    if (file.empty()) return FromHost();
    if (environment_.is_from_variable) return FromConfig(file, "");
    NoteUnknown("etcd instances", found_.local_failure);
    if (found_.config.status().Is(kAccessDenied)) return WithoutConfig(file);
    if (const auto name = MatchInstalledConfig(found_)) return FromConfig(file, *name);
    notes_.emplace_back(
        fmt::format("using the local etcd at 127.0.0.1:2379; add --config.file {} for the clusters "
                    "in this file",
                    file));
    WARDEN_RETURN_IF_ERROR(flags_.etcdctl.status());
    return Target{.cluster = *flags_.etcdctl};
  }

  Result<Target> WithoutConfig(const std::string& file) {
    const IfConfigDenied fallback = flags_.scope.if_denied;
    if (fallback != IfConfigDenied::kFail && IsDefaultInUse(found_)) return FromEtcdctl();
    if (fallback == IfConfigDenied::kUseLocalEtcd && HasLocalEtcd(found_)) {
      if (Result<Target> target = FromHost(); target.ok()) return target;
      notes_.clear();
    }
    return FromConfig(file, "");
  }

  // The etcd and the configuration of this host may belong to another cluster, so only flags
  // replace the endpoints that the destination has saved.
  Result<Target> FromDestination(const config::ClusterConfig& saved) {
    Target target;
    if (!flags_.config_file.empty()) {
      WARDEN_ASSIGN_OR_RETURN(target, FromConfig(flags_.config_file, flags_.cluster));
    } else if (flags_.specifies_connection()) {
      WARDEN_ASSIGN_OR_RETURN(target, FromEtcdctl());
      if (!flags_.has_endpoints) target.cluster.endpoints = saved.endpoints;
    } else {
      WARDEN_ASSIGN_OR_RETURN(target, WithUser({.cluster = saved}));
    }
    target.cluster.name = saved.name;
    target.cluster.backup = saved.backup;
    return Target{.cluster = std::move(target.cluster), .is_named = true};
  }

  Result<Target> FromConfig(const std::string& file, const std::string& name) {
    if (file.empty()) return MissingConfigError();
    if (flags_.config_file.empty()) notes_.emplace_back("using " + file);
    if (const Status loaded = found_.config.status(); !loaded.ok()) {
      // The configuration on a kubeadm node refers to the same certificates.
      for (const EtcdCandidate& each : found_.local) {
        if (each.tls_files.Is(machine::kLostPki))
          return loaded.AndRemedy(each.tls_files.cause()).AndRemedy(each.tls_files.remedy());
      }
      return flags_.config_file.empty() ? ExplainUnusableConfig(loaded) : loaded;
    }
    Target target{.config_file = file, .is_named = true};
    if (flags_.scope.loads_config) return target;
    WARDEN_ASSIGN_OR_RETURN(const auto* cluster, ChooseCluster(*found_.config, name));
    target.cluster = *cluster;
    if (flags_.specifies_config()) return target;  // a flag outranks ETCDCTL_USER
    return WithUser(std::move(target));
  }

  Result<Target> FromEtcdctl() {
    Target target{.is_named = flags_.specifies_connection()};
    WARDEN_ASSIGN_OR_RETURN(target.cluster, flags_.etcdctl);
    // A cron job that relies on etcdctl's defaults would send a mail for this line.
    if (flags_.explicit_flag.empty() && environment_.is_terminal) {
      const std::vector<Endpoint>& endpoints = target.cluster.endpoints;
      notes_.emplace_back(fmt::format("using {}{} (etcdctl {})", endpoints.front().url,
                                      endpoints.size() > 1 ? " and other endpoints" : "",
                                      target.is_named ? "variables" : "default"));
    }
    return WithUser(std::move(target));
  }

  Result<Target> FromHost() {
    WARDEN_RETURN_IF_ERROR(flags_.etcdctl.status());
    WARDEN_ASSIGN_OR_RETURN(const EtcdCandidate* etcd, ChooseEtcd());
    if (etcd == nullptr) return FromEtcdctl();
    const bool is_default = IsPlainDefault(*etcd) && !etcd->workload;
    WARDEN_ASSIGN_OR_RETURN(Target target, is_default ? FromEtcdctl() : FromEtcd(*etcd));
    if (!etcd->peers) return target;
    if (etcd->peers->empty()) {
      notes_.emplace_back(
          "the local member is stopped, and no other member was found; if the cluster has "
          "others, specify them with --endpoints");
    } else {
      notes_.emplace_back("using the other members, because the local member is stopped");
      std::ranges::copy(*etcd->peers, std::back_inserter(target.cluster.endpoints));
    }
    return target;
  }

  Result<Target> FromEtcd(const EtcdCandidate& etcd) {
    const machine::ClientAccess& access = etcd.access.value();
    notes_.emplace_back(
        fmt::format("using the local etcd at {} ({})", access.endpoint.url, access.source));
    // Without TLS flags the files are those of etcd's installation, which a restart may need too.
    if (!flags_.has_tls && etcd.tls_files.code() == Code::kInvalidArgument &&
        etcd.tls_files.remedy().empty()) {
      return etcd.tls_files.WithRemedy(
          "restore or reissue it before you restart etcd; to connect with other files, use "
          "--cacert, --cert and --key");
    }
    WARDEN_RETURN_IF_ERROR(etcd.tls_files);
    Target target{.is_named = flags_.has_tls};
    target.cluster.endpoints = EndpointsOf(etcd);
    target.cluster.tls = access.tls;
    return WithUser(std::move(target));
  }

  // Returns nullptr to use 127.0.0.1:2379. Whatever serves that address takes precedence.
  Result<const EtcdCandidate*> ChooseEtcd() {
    std::vector<const EtcdCandidate*> usable;
    const auto add = [&](const EtcdCandidate& each) {
      // A TLS flag must never lead to a plaintext connection.
      if (each.access && (each.access->endpoint.tls || !flags_.has_tls)) usable.push_back(&each);
    };
    const bool tries_containers = !HasLocalEtcd(found_);
    if (tries_containers) std::ranges::for_each(found_.workloads, add);
    for (const EtcdCandidate* each : usable) {
      if (!flags_.has_tls && HasDefaultAddress(*each)) return each;
    }
    const DefaultAddress& usual = found_.default_address;
    if (usual.responds || (usual.hangs && flags_.has_tls)) return nullptr;
    WARDEN_RETURN_IF_ERROR(found_.local_failure.WithContext("search this host for etcd")
                               .AndRemedy("specify the cluster with --endpoints or --config.file"));
    if (usable.empty() && tries_containers) {
      for (const EtcdCandidate& each : found_.workloads) {
        if (!each.access) notes_.push_back(ExplainUnpublished(*each.workload));
      }
      NoteUnknown("containers", found_.workload_failure);
    }
    if (usable.empty()) std::ranges::for_each(found_.local, add);
    if (usable.empty()) return nullptr;
    return ChooseByPort(std::move(usable));
  }

  // Whether the endpoints are those of a daemon in the network of these containers.
  bool UsesContainerNetwork(const Target& target, const EtcdCandidate& etcd) const {
    const auto is_inside = [&](const Endpoint& each) {
      return found_.internal_urls.contains(each.url) && etcd.workload->Serves(each.url, true);
    };
    const std::vector<Endpoint>& endpoints = target.cluster.endpoints;
    return etcd.workload && !endpoints.empty() && std::ranges::all_of(endpoints, is_inside);
  }

  // Returns nullptr if the members do not run in containers or pods.
  Result<const EtcdCandidate*> ChooseWorkload(const Target& target) {
    if (flags_.specifies_workload()) return FindNamedWorkload();
    const bool controls = flags_.scope.containers == ContainerUse::kControl;
    const bool may_ask = flags_.scope.containers == ContainerUse::kAskDaemon && !target.is_named;
    if (!controls && !may_ask) return nullptr;
    // If nothing else on this host can be meant, containers count even without a published port.
    bool takes_any = !target.is_named && !found_.has_service && found_.backups.empty();
    if (found_.default_address.responds &&
        std::ranges::none_of(found_.workloads, HasDefaultAddress))
      takes_any = false;
    if (!controls) {
      const auto is_published = [](const EtcdCandidate& each) { return each.access.has_value(); };
      takes_any = takes_any && !HasLocalEtcd(found_) &&
                  std::ranges::none_of(found_.workloads, is_published);
    }
    for (const EtcdCandidate& each : found_.workloads) {
      if (each.is_service) continue;
      if (!takes_any && ConnectsTo(target, each)) return &each;
      if (!takes_any && !UsesContainerNetwork(target, each)) continue;
      if (found_.workloads.size() == 1) return &each;
      return ListWorkloads();  // every compose project can have the same service names
    }
    if (controls && !found_.has_service) NoteUnknown("containers", found_.workload_failure);
    return nullptr;
  }

  Status ListWorkloads() const {
    std::vector<std::string> names;
    names.reserve(found_.workloads.size());
    for (const EtcdCandidate& each : found_.workloads) names.push_back(each.workload->Name());
    return {Code::kInvalidArgument, "several clusters run in containers on this host",
            "specify one: " + Join(names, ", ")};
  }

  Result<const EtcdCandidate*> FindNamedWorkload() {
    std::vector<std::string> names;
    for (const EtcdCandidate& each : found_.workloads) {
      if (flags_.container.empty()) return &each;  // only the named StatefulSet is discovered
      for (const workload::Replica& replica : each.workload->ListReplicas()) {
        names.push_back(Files::Path(replica.place).filename());
        if (names.back() == flags_.container) return &each;
      }
    }
    notes_.clear();
    WARDEN_RETURN_IF_ERROR(found_.workload_failure);
    const std::string cause = "no etcd container is named " + flags_.container;
    const Remedy embedded("if etcd is embedded in another program, stop the container and run ",
                          {.command = "restore run",
                           .arguments = {"SNAPSHOT", "--data-dir", "DIR"},
                           .runs_elsewhere = true});
    if (names.empty()) {
      return Status(Code::kInvalidArgument, cause, embedded)
          .AndRemedy("to find containers that root started, run as root");
    }
    return Status(Code::kInvalidArgument,
                  fmt::format("{}; the etcd containers are {}", cause, Join(names, ", ")),
                  embedded);
  }

  Status AddWorkload(Target& target, const EtcdCandidate& etcd) {
    if (!ConnectsTo(target, etcd)) WARDEN_RETURN_IF_ERROR(Redirect(target, etcd));
    target.workload = etcd.workload;
    target.asks_daemon =
        target.cluster.endpoints.empty() || (!target.is_named && HasRunningDaemon(*etcd.workload));
    return {};
  }

  // Replaces a connection that does not lead to the workload.
  Status Redirect(Target& target, const EtcdCandidate& etcd) {
    const std::string name = etcd.workload->Name();
    const std::string file = target.config_file;
    notes_.clear();
    if (!file.empty() && flags_.config_file.empty()) {
      WARDEN_ASSIGN_OR_RETURN(target, DropDefaults());
      notes_.emplace_back(file + " is not used, because it describes a different cluster");
    } else if (!file.empty() && !flags_.container.empty() && !UsesContainerNetwork(target, etcd)) {
      WARDEN_RETURN_IF_ERROR(CheckConfigOwner(target, etcd));
    }
    if (!flags_.specifies_workload()) notes_.emplace_back("using the cluster of " + name);
    if (!flags_.specifies_workload() && flags_.destination) {
      target.unconfirmed =
          Status(Code::kFailedPrecondition,
                 name + " has data, and only its service name links it to these backups",
                 fmt::format("if it is the right cluster, add {} to the command", name));
    }
    // A daemon next to the members has the credentials, so it is preferred to a published port.
    target.cluster.endpoints.clear();
    if (HasNoDaemon(*etcd.workload)) target.cluster.endpoints = EndpointsOf(etcd);
    if (!target.is_named) target.cluster.tls = etcd.access.value_or(machine::ClientAccess()).tls;
    return {};
  }

  // Clusters with the same settings have the same ID, so no later check can tell them apart.
  Status CheckConfigOwner(Target& target, const EtcdCandidate& named) {
    const std::vector<Endpoint> own = EndpointsOf(named);
    if (std::ranges::find_first_of(own, target.cluster.endpoints) != own.end()) return {};
    for (const auto* others : {&found_.workloads, &found_.local}) {
      for (const EtcdCandidate& other : *others) {
        if (!ConnectsTo(target, other) && !UsesContainerNetwork(target, other)) continue;
        if (named.is_service && !other.workload) continue;  // this can be its own unit
        return {
            Code::kInvalidArgument,
            fmt::format("the endpoints in {} belong to {}, not to container/{}", target.config_file,
                        other.workload ? other.workload->Name() : other.access.value().source,
                        flags_.container),
            "use the configuration of this container, or correct the endpoints"};
      }
    }
    const std::string caveat = fmt::format("cannot verify that {} describes container/{}",
                                           target.config_file, flags_.container);
    notes_.emplace_back("warning: " + caveat);
    target.unconfirmed =
        Status(Code::kFailedPrecondition, caveat + ", so its backups may be another cluster's",
               "set its endpoints to the container's published port or service name, or omit "
               "--config.file and pass a snapshot with --from FILE if one is needed");
    return {};
  }

  // Backups can outlive their configuration, for example if it was in a pod.
  void AddLocalBackups(config::ClusterConfig& cluster) {
    NoteUnknown("backups", found_.backup_failure);
    const std::vector<std::string>& hosts = flags_.scope.host_members;
    std::vector<std::string> directories;
    std::string name;
    for (const BackupCandidate& each : found_.backups) {
      // With --host, the etcd of this host may have nothing to do with the cluster.
      if (!hosts.empty() && std::ranges::find_first_of(hosts, each.member_names) == hosts.end())
        continue;
      directories.push_back(each.directory);
      name = each.cluster_name;
    }
    if (directories.size() > 1) {
      notes_.emplace_back(
          fmt::format("several directories have backups of this member, so none is used: {}; "
                      "configure one and pass --config.file",
                      Join(directories, ", ")));
    }
    if (directories.size() != 1) return;
    notes_.emplace_back(
        fmt::format("using the backups in {}; without their configuration, signatures cannot be "
                    "verified and off-site copies are unknown",
                    directories.front()));
    cluster.name = name;
    cluster.backup.emplace().directory = directories.front();
    cluster.backup->archive.emplace();
  }

  void NoteUnknown(std::string_view what, const Status& failure) {
    if (failure.ok()) return;
    Remedy note = fmt::format("cannot list the {} on this host: {}", what, failure.message());
    if (std::ranges::count(notes_, note) == 0) notes_.push_back(std::move(note));
  }

  const TargetFlags& flags_;
  const TargetEnvironment& environment_;
  const Candidates& found_;
  std::vector<Remedy>& notes_;
};

}  // namespace

Choice ChooseTarget(const TargetFlags& flags, const TargetEnvironment& environment,
                    const Candidates& candidates) {
  std::vector<Remedy> notes;
  Result<Target> target = TargetChooser(flags, environment, candidates, notes).Choose();
  return {std::move(target), std::move(notes)};
}

std::string ConfigFileFor(const TargetFlags& flags, const TargetEnvironment& environment) {
  if (!flags.config_file.empty() || flags.destination) return flags.config_file;
  if (!flags.cluster.empty()) return environment.config_file;
  // An etcd user need not be allowed to read the installed file.
  if (flags.specifies_connection() || (flags.user && !environment.is_from_variable)) return "";
  return environment.config_file;
}

std::optional<std::string> MatchInstalledConfig(const Candidates& candidates) {
  if (!candidates.config.ok() || !IsDefaultInUse(candidates)) return "";
  const bool responds = candidates.default_address.responds;
  std::set<std::string> addresses = candidates.default_address.member_addresses;
  for (const EtcdCandidate& etcd : candidates.local) {
    if (!IsPlainDefault(etcd) || !etcd.access->has_data) continue;
    for (const std::string& url : etcd.access->advertised) addresses.insert(etcd::AddressOf(url));
  }
  const auto is_same = [&](const Endpoint& endpoint) {
    if (machine::IsDefaultAddress(endpoint)) return !endpoint.tls || !responds;
    return addresses.contains(etcd::AddressOf(endpoint.url));
  };
  for (const config::ClusterConfig& cluster : candidates.config->clusters) {
    if (std::ranges::any_of(cluster.endpoints, is_same)) return cluster.name;
  }
  return std::nullopt;
}

bool HasLocalEtcd(const Candidates& candidates) {
  return std::ranges::any_of(candidates.local, [](const EtcdCandidate& each) {
    return !IsPlainDefault(each) || each.access->has_data;
  });
}

}  // namespace warden::setup
