#include "exporter/etcd/metrics_reader.h"

#include <algorithm>
#include <thread>
#include <utility>

#include "exporter/base/resolver.h"
#include "exporter/base/socket.h"

namespace warden::etcd {
namespace {

constexpr std::uint16_t kUsualClientPort = 2379;
constexpr std::uint16_t kUsualMetricsPort = 2381;  // kubeadm, K3s and RKE2
constexpr std::uint16_t kOpenShiftHttpPort = 2381;
constexpr std::uint16_t kTalosHttpPort = 2383;
constexpr Seconds kQuotaTimeout{1};

std::vector<config::Endpoint> AtPort(const std::string& scheme, const std::string& host,
                                     std::uint16_t port) {
  const auto server = config::ParseEndpoint(scheme + "://" + config::Format({host, port}));
  return server.ok() ? std::vector{*server} : std::vector<config::Endpoint>();
}

MetricsPage FetchFrom(http_client::Client& client, const config::Endpoint& server,
                      const config::LimitsConfig& limits, const Deadline& deadline) {
  http_client::Response response = client.Get(server, "/metrics", deadline);
  MetricsPage page{.reading = {.url = server.url + "/metrics",
                               .was_connected = response.was_connected,
                               .has_handshake_failed = response.has_handshake_failed,
                               .clock_offset = response.clock_offset,
                               .has_lookup_failed = response.body.status().Is(kHostLookupFailed)}};
  if (response.body.ok()) {
    page.text = *std::move(response.body);
    page.reading.metrics = ParseMemberMetrics(page.text, limits);
  } else {
    page.reading.metrics = response.body.error();
  }
  return page;
}

}  // namespace

std::vector<config::Endpoint> FindMetricsServers(const ClusterOptions& options,
                                                 const config::Endpoint& endpoint) {
  const config::MemberMetricsConfig& settings = options.member_metrics;
  if (!settings.enabled) return {};
  const auto place = std::ranges::find(options.endpoints, endpoint) - options.endpoints.begin();
  const auto index = static_cast<std::size_t>(place);
  if (index < std::min(settings.urls.size(), options.endpoints.size()))
    return {settings.urls[index]};
  const std::optional<config::HostAndPort> address = config::AddressOf(endpoint);
  if (settings.port)
    return AtPort(settings.scheme, address ? address->host : "localhost", *settings.port);
  std::vector<config::Endpoint> servers = {endpoint};
  if (!address || address->port != kUsualClientPort) return servers;
  const auto add = [&](const char* scheme, const std::string& host, std::uint16_t port) {
    for (config::Endpoint& each : AtPort(scheme, host, port)) {
      if (std::ranges::count(servers, each) == 0) servers.push_back(std::move(each));
    }
  };
  add("http", address->host, kUsualMetricsPort);
  if (const Result<IpAddress> ip = ParseIpAddress(address->host); ip.ok() && !IsForeignAddress(*ip))
    add("http", IsIpv4(*ip) ? "127.0.0.1" : "::1", kUsualMetricsPort);
  if (!endpoint.tls) return servers;
  add("https", address->host, kOpenShiftHttpPort);
  add("https", address->host, kTalosHttpPort);
  return servers;
}

MetricsPage FetchMetrics(http_client::Client& client, const ClusterOptions& options,
                         const config::Endpoint& endpoint, const Clock& clock,
                         const Deadline& deadline) {
  const SteadyTime began = clock.Steady();
  MetricsPage page{
      .reading = {.metrics = Status(Code::kFailedPrecondition, "member_metrics.enabled is false")}};
  for (const config::Endpoint& server : FindMetricsServers(options, endpoint)) {
    MetricsPage fetched = FetchFrom(client, server, options.limits, deadline);
    fetched.reading.is_at_client_port = server == endpoint;
    const Code code = fetched.reading.metrics.status().code();
    const bool is_down = fetched.reading.is_at_client_port && !fetched.reading.was_connected;
    const bool is_last = code == Code::kOk || code == Code::kDeadlineExceeded || is_down;
    // If all attempts fail, the first failure is the most informative.
    if (page.reading.url.empty() || code == Code::kOk) page = std::move(fetched);
    if (is_last) break;
  }
  page.reading.finished = clock.Steady();
  page.reading.duration = page.reading.finished - began;
  page.reading.time = clock.Now();
  return page;
}

void AddQuotas(Cluster& cluster, const Clock& clock, const std::stop_token& stop,
               ClusterView& view) {
  const Deadline deadline{.at = clock.Steady() + kQuotaTimeout, .stop = stop};
  std::vector<std::jthread> readers;
  for (EndpointView& endpoint : view.endpoints) {
    if (!endpoint.status.ok() || endpoint.status.value->quota_bytes) continue;
    readers.emplace_back([&cluster, &deadline, &endpoint] {
      const auto metrics = cluster.ReadMetrics(endpoint.endpoint, deadline).reading.metrics;
      MemberStatus& status = *endpoint.status.value;
      if (metrics.ok() && metrics->member_id == status.member_id) {
        status.quota_bytes = metrics->Quota();
      }
    });
  }
}

}  // namespace warden::etcd
