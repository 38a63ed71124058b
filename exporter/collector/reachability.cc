#include <algorithm>

#include "exporter/collector/render.h"
#include "exporter/etcd/membership.h"
#include "exporter/metrics/instruments.h"
#include "exporter/metrics/labels.h"

namespace warden::collector {
namespace {

using metrics::Label;
using metrics::Page;
using metrics::Rpc;

void RenderEndpoint(Page& page, const std::string& name, const etcd::EndpointView& view) {
  const Label cluster{metrics::kClusterLabel, name};
  const Label endpoint{metrics::kEndpointLabel, view.endpoint.url};
  page.Gauge("endpoint_up",
             "1 if the endpoint, configured or discovered, answered Status in time. A server that "
             "refuses the user of etcd-warden is up; endpoint_rpc_success shows the refusal.",
             etcd::IsAnswered(view.status) ? 1 : 0, {cluster, endpoint});
  page.Gauge("endpoint_tls", "1 if etcd-warden connects to the endpoint with TLS.",
             view.endpoint.tls ? 1 : 0, {cluster, endpoint});
  if (view.status.error && view.status.error->reason == etcd::Reason::kTls) {
    page.Gauge("endpoint_tls_fault",
               "Always 1 while no TLS connection to the endpoint is possible. The label fault is "
               "the reason; the log and the status page give the details.",
               1,
               {cluster,
                endpoint,
                {"fault", std::string(etcd::TlsFaultName(view.status.error->tls_fault))}});
  }
  const std::string& url = view.endpoint.url;
  RenderRpc(page, name, url, Rpc::kStatus, view.status.ok(), view.status.duration);
  if (view.member_list) {
    RenderRpc(page, name, url, Rpc::kMemberList, view.member_list->ok(),
              view.member_list->duration);
  }
  if (view.read) RenderRpc(page, name, url, Rpc::kRead, view.read->ok(), view.read->duration);
}

void RenderSampleSkew(Page& page, const Label& cluster, const Subject& subject) {
  SteadyTime first = SteadyTime::max();
  SteadyTime last = SteadyTime::min();
  for (const auto& [id, endpoint] : etcd::StatusByMember(subject.view, subject.cluster_id())) {
    first = std::min(first, endpoint->status.finished);
    last = std::max(last, endpoint->status.finished);
  }
  if (first > last) return;
  page.Gauge("scrape_sample_skew_seconds",
             "Time between the first and the last answer to Status. The values of different "
             "members can differ by the changes of the cluster in this time.",
             ToSeconds(last - first), {cluster});
}

}  // namespace

void RenderRpc(Page& page, const std::string& cluster, const std::string& url, Rpc rpc, bool ok,
               Nanoseconds duration) {
  const Label cluster_label{metrics::kClusterLabel, cluster};
  const Label endpoint{metrics::kEndpointLabel, url};
  const Label call{metrics::kRpcLabel, metrics::RpcName(rpc)};
  page.Gauge("endpoint_rpc_success",
             "1 if the call to the endpoint succeeded in this scrape; for hash_kv, in the last "
             "consistency check. Absent if the call was not sent: learners get no member_list.",
             ok ? 1 : 0, {cluster_label, endpoint, call});
  page.Gauge("endpoint_rpc_duration_seconds",
             "Time from sending the call to its answer, its failure or the end of the time budget.",
             ToSeconds(duration), {cluster_label, endpoint, call});
}

void RenderReachability(Page& page, const Subject& subject) {
  const Label cluster{metrics::kClusterLabel, subject.cluster};
  page.Gauge("up",
             "1 if at least one endpoint of the cluster answered in time. Endpoints that "
             "belong to another cluster do not count.",
             subject.verdict.Has(Cause::kClusterUnreachable) ? 0 : 1, {cluster});
  for (const etcd::EndpointView& view : subject.view.endpoints) {
    RenderEndpoint(page, subject.cluster, view);
  }
  page.Gauge("scrape_duration_seconds", "Time that it took to ask all endpoints of the cluster.",
             ToSeconds(subject.view.duration), {cluster});
  page.Gauge("scrape_timeout_seconds",
             "Time budget of this scrape: the timeout of Prometheus less the configured offset, at "
             "most the configured timeout.",
             ToSeconds(subject.budget), {cluster});
  page.Gauge("scrape_shared",
             "1 if this scrape shares the answers of another scrape that was already asking the "
             "endpoints.",
             subject.shared ? 1 : 0, {cluster});
  RenderSampleSkew(page, cluster, subject);
}

void RenderChannels(Page& page, const etcd::ChannelStates& channels) {
  for (const auto& [state, count] : channels) {
    page.Gauge("exporter_grpc_channels",
               "Number of connections to etcd, by their state. An idle connection is opened again "
               "when it is used.",
               count, {{"state", std::string(state)}});
  }
}

}  // namespace warden::collector
