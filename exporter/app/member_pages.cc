#include "exporter/app/member_pages.h"

#include <algorithm>
#include <utility>

#include "exporter/app/discovery.h"
#include "exporter/app/scrape.h"
#include "exporter/base/text.h"
#include "exporter/etcd/membership.h"

namespace warden::app {
namespace {

// Whether the member's metrics were requested but are unreadable, and that raises no alert.
bool HasUnreadableMetrics(const diagnosis::MemberVerdict& member, const diagnosis::Verdict& verdict,
                          const diagnosis::Trends& history) {
  return history.readings.contains(member.endpoint) &&
         std::ranges::any_of(verdict.findings, [&](const Finding& each) {
           return each.cause == Cause::kMetricsUnreadable && each.member_id == member.id &&
                  each.alert.empty();
         });
}

}  // namespace

http::Response PassMemberPage(Runtime& runtime, const http::Request& request) {
  const auto cluster = runtime.FindCluster(http::QueryValue(request, "cluster"));
  if (cluster == nullptr) {
    return http::ErrorResponse(
        400, "the configuration has no such cluster; GET /sd/members lists the targets");
  }
  if (!cluster->config.member_metrics.proxy) {
    return http::ErrorResponse(
        403, "member metrics are not proxied for this cluster; set member_metrics.proxy to true");
  }
  const std::vector<config::Endpoint> endpoints = cluster->monitor->endpoints();
  const auto endpoint =
      std::ranges::find(endpoints, http::QueryValue(request, "endpoint"), &config::Endpoint::url);
  if (endpoint == endpoints.end()) {
    return http::ErrorResponse(
        400, "the cluster has no such endpoint; GET /sd/members lists the targets");
  }
  const Permits::Permit permit = runtime.Admit();
  if (!permit) return BusyResponse();
  const SteadyTime end = runtime.env().clock.Steady() + RequestBudget(runtime, request);
  etcd::MetricsPage page = cluster->monitor->Read(*endpoint, {end, runtime.stop_token()});
  if (!page.reading.metrics.ok()) {
    return http::ErrorResponse(502,
                               page.reading.url + ": " + page.reading.metrics.error().message());
  }
  return {
      .code = 200, .content_type = std::string(metrics::kTextFormat), .body = std::move(page.text)};
}

http::Response DiscoverMemberPages(Runtime& runtime, const PublicAddress& address,
                                   const http::Request& request) {
  const Result<std::string> host = FindOwnHost(address, request);
  if (!host.ok()) return http::ErrorResponse(400, host.error().message());
  Json list = Json::array();
  const std::string cluster_filter = http::QueryValue(request, "cluster");
  const auto is_wanted = [&](const config::ClusterConfig& each) {
    return each.member_metrics.proxy && (cluster_filter.empty() || each.name == cluster_filter);
  };
  const SteadyTime readings_deadline = runtime.env().clock.Steady() + Seconds(1);
  const auto add = [&](const ClusterRuntime& cluster, const collector::KnownMembers& known,
                       const etcd::ClusterView& view) {
    cluster.monitor->AwaitFirstReadings(readings_deadline);
    // Earlier readings identify the member at an endpoint that is not responding now.
    const diagnosis::Trends history = cluster.monitor->history();
    const diagnosis::Verdict verdict = diagnosis::Diagnose({.view = view,
                                                            .cluster_id = known.cluster_id,
                                                            .members = &known.members,
                                                            .history = &history});
    for (const diagnosis::MemberVerdict& member : verdict.members) {
      const auto is_queried = [&](const etcd::EndpointView& each) {
        return each.endpoint.url == member.endpoint;
      };
      if (!member.listed || std::ranges::none_of(view.endpoints, is_queried)) continue;
      // A hidden member's URL would reach the member on this host instead.
      if (member.is_hidden || HasUnreadableMetrics(member, verdict, history)) continue;
      Json labels = {{"job", "etcd"},
                     {"instance", etcd::AddressOf(member.endpoint)},
                     {"etcd_cluster", cluster.config.name},
                     {"member_id", FormatId(member.id)},
                     {"member", member.listed->name},
                     {"__metrics_path__", address.external_path + std::string(kMemberPagePath)},
                     {"__param_cluster", cluster.config.name},
                     {"__param_endpoint", member.endpoint}};
      if (!address.scheme.empty()) labels["__scheme__"] = address.scheme;
      list.push_back({{"targets", Json::array({*host})}, {"labels", std::move(labels)}});
    }
  };
  if (auto refusal = VisitMemberLists(runtime, is_wanted, add)) return *std::move(refusal);
  return http::JsonResponse(list);
}

}  // namespace warden::app
