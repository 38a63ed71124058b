#include "exporter/setup/discovery.h"

#include <fmt/core.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "exporter/backup/summary_cache.h"
#include "exporter/base/act_as_owner.h"
#include "exporter/base/host.h"
#include "exporter/base/no_signals.h"
#include "exporter/base/text.h"
#include "exporter/datadir/data_directory.h"
#include "exporter/etcd/cluster.h"
#include "exporter/etcd/membership.h"
#include "exporter/machine/kubeadm_checks.h"
#include "exporter/machine/listens.h"
#include "exporter/recover/database.h"
#include "exporter/recover/inspection.h"
#include "exporter/workload/containers.h"

namespace warden::setup {
namespace {

using machine::InstalledEtcd;

constexpr Seconds kProbeTime{2};
constexpr Milliseconds kConnectTime{500};  // on loopback
constexpr Seconds kResolveTime{5};
constexpr const char* kDefaultBackupRoot = "/var/lib/etcd-warden";

// TLS flags override the discovered files, which fill in the rest.
config::TlsConfig MergeTls(config::TlsConfig given, const config::TlsConfig& found) {
  if (given.ca_file.empty() && !given.insecure_skip_verify) given.ca_file = found.ca_file;
  if (given.cert_file.empty()) {
    given.cert_file = found.cert_file;
    given.key_file = found.key_file;
  }
  return given;
}

recover::Members ReadStoredMembers(Files& files, const InstalledEtcd& etcd) {
  const auto database = recover::Database::Open(files, datadir::DatabaseIn(etcd.data_dir))
                            .IgnoreError("a damaged database is a usual reason for the stop");
  if (!database) return {};
  return recover::MembersOf(database->keys().contents().members);
}

// The stored members have client URLs. In case they are lost, the hosts in --initial-cluster are
// also tried, with the client port of this member.
std::set<std::string> GuessPeers(recover::Members members, const InstalledEtcd& etcd,
                                 const config::Endpoint& own) {
  std::ranges::move(recover::ParseMembers(etcd.initial_cluster), std::back_inserter(members));
  std::set<std::string> urls;
  for (const recover::Member& member : members) {
    if (recover::SharePeerUrl(member, recover::MemberOf(etcd))) continue;
    urls.insert(member.client_urls.begin(), member.client_urls.end());
    for (const std::string& url : member.peer_urls) {
      const std::string peer = etcd::AddressOf(url);
      urls.insert(fmt::format("{}://{}:{}", own.tls ? "https" : "http",
                              peer.substr(0, peer.rfind(':')), Split(own.url, ':').back()));
    }
  }
  return urls;
}

class Discovery {
 public:
  Discovery(const TargetFlags& flags, const Env& env) : flags_(flags), env_(env) {}

  Candidates Run(const TargetEnvironment& environment) {
    const std::string file = ConfigFileFor(flags_, environment);
    if (!file.empty()) found_.config = LoadConfig(file);
    if (file.empty() && !environment.config_file.empty())
      found_.skipped_config = LoadConfig(environment.config_file).status();
    if (!flags_.stateful_set.name.empty()) {
      auto opened = workload::OpenStatefulSet(flags_.stateful_set);
      found_.workload_failure = opened.status();
      if (opened.ok()) found_.workloads.push_back({.workload = *std::move(opened)});
      return std::move(found_);
    }
    bool is_decided = flags_.destination || flags_.specifies_config() || flags_.has_endpoints ||
                      !flags_.etcdctl.ok() || (!file.empty() && environment.is_from_variable);
    if (!is_decided) SearchHost();
    if (!is_decided && !file.empty()) {
      ProbeDefaultAddress();
      is_decided = found_.config.ok() && MatchInstalledConfig(found_).has_value();
    }
    const ContainerUse use = flags_.scope.containers;
    const bool may_be_container =
        use == ContainerUse::kAskDaemon || (file.empty() && !HasLocalEtcd(found_));
    if (flags_.specifies_workload() || use == ContainerUse::kControl ||
        (!is_decided && may_be_container))
      ListContainers();
    if (is_decided) return std::move(found_);
    if (flags_.scope.uses_local_backups) found_.backup_failure = ListBackups();
    if (file.empty() && flags_.scope.asks_peers) {
      for (EtcdCandidate& each : found_.local) each.peers = FindPeers(each.access.value());
    }
    if (file.empty() && HasAlternativeToDefault()) ProbeDefaultAddress();
    return std::move(found_);
  }

 private:
  static Result<config::Config> LoadConfig(const std::string& file) {
    WARDEN_ASSIGN_OR_RETURN(const config::ValidConfig config, config::Load(file));
    return *config;
  }

  EtcdCandidate MakeCandidate(std::optional<machine::ClientAccess> access) const {
    if (!access) return {};
    if (flags_.etcdctl.ok() && access->endpoint.tls)
      access->tls = MergeTls(flags_.etcdctl->tls, access->tls);
    const Status pki = machine::CheckKubeadmPki(env_.files, access->source, access->tls);
    return {.access = access, .tls_files = pki.ok() ? config::CheckTls(access->tls) : pki};
  }

  void SearchHost() {
    if (std::exchange(has_searched_host_, true)) return;
    auto installed = machine::FindInstalled(env_.files, machine::ThisMachine());
    found_.local_failure = installed.status();
    if (installed.ok()) installed_ = *std::move(installed);
    for (auto& access : machine::FindClientAccess(env_.files, installed_, HostName()))
      found_.local.push_back(MakeCandidate(std::move(access)));
    // A member that has lost its data still has settings, unlike an unused packaged unit.
    const auto is_in_use = [&](const InstalledEtcd& each) {
      const bool is_configured = !each.peer_urls.empty() || !each.client_urls.empty();
      return each.runner != machine::Runner::kProcess &&
             (is_configured || !each.unknown.empty() || HasLocalEtcd(found_));
    };
    found_.has_service = !found_.local_failure.ok() || std::ranges::any_of(installed_, is_in_use);
  }

  bool HasAlternativeToDefault() const {
    const auto is_other = [](const EtcdCandidate& each) {
      return each.peers || !machine::IsPlainDefault(each.access.value().endpoint);
    };
    return std::ranges::any_of(found_.local, is_other) || !found_.workloads.empty() ||
           !found_.local_failure.ok() || !found_.workload_failure.ok();
  }

  etcd::ClusterView Observe(const config::ClusterConfig& config) const {
    const NoSignals for_threads;  // the command picks its signal thread later
    const auto cluster = etcd::MakeCluster(etcd::OptionsOf(config), env_.clock);
    return cluster->Observe(env_.After(kProbeTime))->Wait();
  }

  void ProbeDefaultAddress() {
    const etcd::ClusterView view = Observe(*flags_.etcdctl);
    const etcd::EndpointView& response = view.endpoints.front();
    DefaultAddress& result = found_.default_address;
    result.responds = etcd::IsAnswered(response.status) || response.has_answered;
    result.hangs = response.status.error && etcd::SaysNoAnswer(*response.status.error);
    if (result.hangs && !result.responds) {
      // The kernel accepts connections for a frozen etcd, which tells it from a firewall.
      const auto tcp =
          machine::AskAddress(env_.resolver, response.endpoint.url, env_.After(kConnectTime));
      result.drops_packets = tcp.ok() && *tcp == TcpAnswer::kSilent;
    }
    for (const etcd::Member& member : etcd::AgreedMembers(view).value_or(etcd::MemberList())) {
      for (const std::string& url : member.client_urls)
        result.member_addresses.insert(etcd::AddressOf(url));
    }
  }

  // Returns nullopt if the member may be running, or is not set up for a cluster.
  std::optional<std::vector<config::Endpoint>> FindPeers(const machine::ClientAccess& own) const {
    const auto etcd = std::ranges::find(installed_, own.source, &InstalledEtcd::source);
    if (etcd == installed_.end() || etcd->peer_urls.empty()) return std::nullopt;
    const auto is_locked = IfPresent(env_.files.IsLocked(datadir::DatabaseIn(etcd->data_dir)));
    if (!is_locked.ok() || is_locked->value_or(false)) return std::nullopt;
    // No password is sent, because an old address can belong to another cluster by now.
    config::ClusterConfig guessed;
    guessed.tls = own.tls;
    guessed.endpoints = {own.endpoint};
    const recover::Members stored = ReadStoredMembers(env_.files, *etcd);
    for (const std::string& url : GuessPeers(stored, *etcd, own.endpoint)) {
      const Result<config::Endpoint> endpoint = config::ParseEndpoint(url);
      if (endpoint.ok() && endpoint->tls == own.endpoint.tls && *endpoint != own.endpoint)
        guessed.endpoints.push_back(*endpoint);
    }
    const etcd::ClusterView view = Observe(guessed);
    if (etcd::IsAnswered(view.endpoints.front().status)) return std::nullopt;
    const auto is_own = [&](const etcd::Member& each) {
      // Another cluster can have been built at the same addresses.
      if (!stored.empty() && std::ranges::count(stored, each.id, &recover::Member::id) == 0)
        return false;
      return std::ranges::find_first_of(each.peer_urls, etcd->peer_urls) != each.peer_urls.end();
    };
    std::vector<config::Endpoint> peers;
    std::set<std::uint64_t> seen;  // two guesses can lead to the same member
    for (const etcd::EndpointView& peer : view.endpoints) {
      if (!peer.list_sender || std::ranges::none_of(*peer.member_list->value, is_own)) continue;
      if (seen.insert(peer.list_sender->member_id).second) peers.push_back(peer.endpoint);
    }
    return peers;
  }

  void ListContainers() {
    workload::ContainerListing listing = workload::ListContainerClusters(env_.files);
    if (listing.clusters.empty() && listing.failures.empty()) return;
    if (!listing.failures.empty())
      found_.workload_failure = Status(Code::kUnavailable, Join(listing.failures, "; "));
    SearchHost();
    for (workload::ContainerCluster& cluster : listing.clusters) {
      EtcdCandidate candidate = MakeCandidate(cluster.FindAccess(env_.files));
      for (const InstalledEtcd& service : installed_) {
        if (service.runner == machine::Runner::kProcess || !service.is_in_container) continue;
        for (const workload::EtcdContainer& member : cluster.members)
          candidate.is_service = candidate.is_service || member.etcd.data_dir == service.data_dir;
      }
      candidate.workload = workload::OpenContainers(env_.files, std::move(cluster));
      found_.workloads.push_back(std::move(candidate));
    }
    if (flags_.destination) FindInternalUrls(*flags_.destination);
    if (flags_.etcdctl.ok()) FindInternalUrls(*flags_.etcdctl);
    if (!found_.config.ok()) return;
    for (const config::ClusterConfig& cluster : found_.config->clusters) FindInternalUrls(cluster);
  }

  void FindInternalUrls(const config::ClusterConfig& cluster) {
    for (const config::Endpoint& endpoint : cluster.endpoints) {
      const auto serves = [&](const auto& each) {
        return each.workload->Serves(endpoint.url, true);
      };
      const auto address = config::AddressOf(endpoint);
      if (!address || std::ranges::none_of(found_.workloads, serves)) continue;
      if (!env_.resolver.Resolve(address->host, env_.After(kResolveTime).at).ok())
        found_.internal_urls.insert(endpoint.url);
    }
  }

  // One unreadable directory does not hide the others.
  Status ListBackups() {
    WARDEN_ASSIGN_OR_RETURN(const auto entries, IfPresent(env_.files.List(kDefaultBackupRoot)));
    Status failure;
    for (const DirectoryEntry& entry : entries.value_or(std::vector<DirectoryEntry>())) {
      // The daemon keeps its socket here. Symbolic links to directories still count.
      if (entry.is_regular || (!entry.is_directory && entry.name.ends_with(".sock"))) continue;
      Status added = AddBackups(Files::Path(kDefaultBackupRoot) / entry.name);
      if (failure.ok()) failure = std::move(added);
    }
    return failure;
  }

  Status AddBackups(const Files::Path& directory) {
    WARDEN_ASSIGN_OR_RETURN(const ActAsOwner acting, ActAsOwner::Of(directory));
    WARDEN_ASSIGN_OR_RETURN(const auto summary, backup::ReadSummary(env_.files, directory));
    const std::optional<backup::Manifest>& newest = summary->newest_good;
    if (!newest) return {};
    BackupCandidate candidate{directory, newest->cluster_name, {}};
    bool is_local = false;
    for (const recover::Member& member : recover::MembersOf(newest->members)) {
      candidate.member_names.push_back(member.name);
      // The host can also keep backups of other clusters, whose members may have the same names.
      const auto own = recover::FindLocalEtcd(member, installed_);
      if (own.ok() && recover::SharePeerUrl(member, recover::MemberOf(*own))) is_local = true;
    }
    if (is_local) found_.backups.push_back(std::move(candidate));
    return {};
  }

  const TargetFlags& flags_;
  const Env& env_;
  Candidates found_;
  bool has_searched_host_ = false;
  std::vector<InstalledEtcd> installed_;
};

}  // namespace

Candidates Discover(const TargetFlags& flags, const TargetEnvironment& environment,
                    const Env& env) {
  return Discovery(flags, env).Run(environment);
}

}  // namespace warden::setup
