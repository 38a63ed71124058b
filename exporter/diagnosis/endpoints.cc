#include "exporter/diagnosis/endpoints.h"

#include <algorithm>

#include "exporter/base/text.h"
#include "exporter/diagnosis/diagnose.h"
#include "exporter/etcd/membership.h"

namespace warden::diagnosis {
namespace {

std::optional<std::string> DiagnoseEndpoint(const etcd::ClusterView& view,
                                            const etcd::EndpointView& endpoint) {
  const etcd::ClusterView single_view{
      .started = view.started, .began = view.began, .endpoints = {endpoint}};
  const etcd::MemberList unknown;
  const Verdict verdict = Diagnose({.view = single_view, .members = &unknown});
  const MemberVerdict& member = verdict.members.front();
  if (!member.works()) {
    // A failing member also rejects logins, so the error of the read is more informative.
    const bool has_read =
        etcd::IsAnswered(endpoint.status) && endpoint.read && endpoint.read->error;
    const auto& error = has_read ? endpoint.read->error : endpoint.status.error;
    return error ? error->message : member.faults.back();
  }
  // Reads still succeed while an alarm blocks all writes, so check the alarms too.
  if (!member.status || member.status->alarms.empty()) return std::nullopt;
  std::vector<std::string> names;
  for (const etcd::Alarm& alarm : member.status->alarms)
    names.emplace_back(etcd::AlarmName(alarm.type));
  return "active alarms: " + Join(names, ", ");
}

// Whether the endpoint has the address of a listed member, but belongs to another cluster.
bool IsForeignAtMemberAddress(const Verdict& verdict, const etcd::EndpointView& endpoint) {
  const auto identity = etcd::IdentityOf(endpoint);
  return identity && identity->cluster_id != verdict.cluster_id &&
         std::ranges::any_of(verdict.members, [&](const MemberVerdict& member) {
           return member.listed && etcd::Advertises(*member.listed, endpoint);
         });
}

}  // namespace

std::vector<std::optional<std::string>> DiagnoseEndpoints(const etcd::ClusterView& view) {
  std::vector<std::optional<std::string>> faults;
  faults.reserve(view.endpoints.size());
  const Verdict cluster_verdict = Diagnose({.view = view});
  for (const etcd::EndpointView& each : view.endpoints) {
    faults.push_back(IsForeignAtMemberAddress(cluster_verdict, each)
                         ? "a member of another cluster is running at this member's address"
                         : DiagnoseEndpoint(view, each));
  }
  return faults;
}

}  // namespace warden::diagnosis
