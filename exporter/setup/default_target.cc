#include "exporter/setup/default_target.h"

#include <algorithm>
#include <set>
#include <vector>

#include "exporter/base/environment.h"
#include "exporter/base/host.h"
#include "exporter/base/no_signals.h"
#include "exporter/base/text.h"
#include "exporter/etcd/cluster.h"
#include "exporter/etcd/membership.h"
#include "exporter/workload/container_list.h"

namespace warden::setup {
namespace {

using machine::ClientAccess;

constexpr std::size_t kSampleBytesMax = 1 << 16;
constexpr Seconds kProbeTime{2};

// What is known about an etcd without TLS at 127.0.0.1:2379.
struct PlainEtcd {
  bool answers = false;
  bool is_likely = false;           // a server hangs there, or such an etcd has run on this machine
  std::set<std::string> addresses;  // the other client addresses of its cluster
};

bool IsPlainDefault(const ClientAccess& etcd) {
  return !etcd.endpoint.tls && machine::IsDefaultAddress(etcd.endpoint);
}

PlainEtcd LookForPlainEtcd(const std::vector<ClientAccess>& local, const Clock& clock) {
  const NoSignals for_threads;  // the command decides later who takes its signals
  etcd::ClusterOptions options;
  options.endpoints = {*config::ParseEndpoint("127.0.0.1:2379")};
  const auto cluster = etcd::MakeCluster(options, clock);
  const auto observation = cluster->Observe({.at = clock.Steady() + kProbeTime, .stop = {}});
  const etcd::ClusterView& view = observation->Wait();
  const etcd::EndpointView& answer = view.endpoints.front();
  PlainEtcd plain{.answers = etcd::IsAnswered(answer.status) || answer.has_answered,
                  .is_likely = answer.status.error && etcd::SaysNoAnswer(*answer.status.error),
                  .addresses = {}};
  const auto add = [&plain](const std::vector<std::string>& urls) {
    for (const std::string& url : urls) plain.addresses.insert(etcd::AddressOf(url));
  };
  for (const etcd::Member& member : etcd::AgreedMembers(view).value_or(etcd::MemberList())) {
    add(member.client_urls);
  }
  for (const ClientAccess& etcd : local) {
    if (!IsPlainDefault(etcd) || !etcd.has_data) continue;
    plain.is_likely = true;
    add(etcd.advertised);
  }
  // This port is the place of an etcd with TLS, and the other etcd is a leftover.
  if (std::ranges::any_of(local, [](const ClientAccess& each) {
        return each.endpoint.tls && machine::HasDefaultPort(each.endpoint);
      })) {
    plain.is_likely = false;
  }
  return plain;
}

DefaultTarget ChooseBetween(const std::string& config_file, const PlainEtcd& plain) {
  if (!plain.answers && !plain.is_likely) return {.config_file = config_file};
  const Result<config::ValidConfig> config = config::Load(config_file);
  if (!config.ok()) return {.passed_over = config_file};
  for (const config::ClusterConfig& cluster : (*config)->clusters) {
    const auto is_same = [&](const config::Endpoint& endpoint) {
      if (machine::IsDefaultAddress(endpoint)) return !endpoint.tls || !plain.answers;
      return plain.addresses.contains(etcd::AddressOf(endpoint.url));
    };
    if (std::ranges::any_of(cluster.endpoints, is_same)) {
      return {.config_file = config_file, .cluster = cluster.name};
    }
  }
  return {.passed_over = config_file};
}

// Prefers the etcd at the usual port: Kubespray can run a second one for the events of Kubernetes.
Result<DefaultTarget> ChooseLocal(std::vector<ClientAccess> local) {
  const auto rank = [](const ClientAccess& each) {
    if (IsPlainDefault(each)) return 0;  // it does not answer
    return machine::HasDefaultPort(each.endpoint) ? 2 : 1;
  };
  const int best = rank(std::ranges::max(local, {}, rank));
  std::erase_if(local, [&](const ClientAccess& each) { return rank(each) < best; });
  if (local.size() == 1) return DefaultTarget{.etcd = local.front()};
  std::vector<std::string> names;
  names.reserve(local.size());
  for (const ClientAccess& each : local) names.push_back(each.source + " at " + each.endpoint.url);
  return Status(Code::kInvalidArgument, "this machine has several etcds: " + Join(names, ", ") +
                                            "; choose one with --endpoints and its certificates");
}

// The cluster that has the default address comes first, whether it runs in containers or not.
Result<DefaultTarget> ChooseContainers(Files& files, const Clock& clock) {
  std::vector<ClientAccess> found;
  std::vector<std::string> remarks;
  for (const workload::ContainerCluster& cluster :
       workload::ListContainerClusters(files).clusters) {
    std::optional<ClientAccess> access = cluster.FindAccess(files);
    if (!access) {
      const std::string remedy =
          cluster.daemons.empty()
              ? "publish the port, or add etcd-warden to its network: `etcd-warden help compose`"
              : "run all commands but `status` and `recover` in the container of etcd-warden";
      remarks.push_back("the etcd of container/" + cluster.members.front().name +
                        " publishes no client port, so this machine cannot ask it; " + remedy);
      continue;
    }
    if (machine::IsDefaultAddress(access->endpoint) ||
        std::ranges::any_of(access->other_endpoints, machine::IsDefaultAddress))
      return DefaultTarget{.etcd = std::move(access)};
    found.push_back(*std::move(access));
  }
  if (found.empty() && remarks.empty()) return DefaultTarget();
  if (LookForPlainEtcd({}, clock).answers) return DefaultTarget();
  if (found.empty()) return DefaultTarget{.remarks = std::move(remarks)};
  return ChooseLocal(std::move(found));
}

}  // namespace

bool IsPackagedSample(std::string_view text) {
  std::string settings;
  for (const std::string_view line : Split(text, '\n')) {
    settings += Trim(line.substr(0, line.find('#')));
  }
  return settings == R"(clusters:- name: localendpoints: ["http://127.0.0.1:2379"])";
}

std::string FindConfigFile(Files& files) {
  if (std::string named = GetVariable(kConfigVariable); !named.empty()) return named;
  const Result<std::string> text = files.ReadAll(kInstalledConfig, kSampleBytesMax);
  const bool is_unset =
      text.ok() ? IsPackagedSample(*text) : text.error().code() == Code::kNotFound;
  return is_unset ? "" : kInstalledConfig;
}

Result<DefaultTarget> FindDefaultTarget(Files& files, const std::string& config_file,
                                        const Clock& clock) {
  if (!config_file.empty() && !GetVariable(kConfigVariable).empty()) {
    return DefaultTarget{.config_file = config_file};
  }
  std::vector<ClientAccess> local = machine::FindClientAccess(
      files, machine::FindInstalled(files, machine::ThisMachine()), HostName());
  const auto is_unused = [](const ClientAccess& each) {
    return IsPlainDefault(each) && !each.has_data;
  };
  if (config_file.empty() && std::ranges::all_of(local, is_unused))
    return ChooseContainers(files, clock);
  if (config_file.empty() && std::ranges::all_of(local, IsPlainDefault)) return DefaultTarget();
  const PlainEtcd plain = LookForPlainEtcd(local, clock);
  if (!config_file.empty()) return ChooseBetween(config_file, plain);
  if (plain.answers) return DefaultTarget();
  return ChooseLocal(std::move(local));
}

}  // namespace warden::setup
