#include "exporter/upkeep/look.h"

#include <algorithm>
#include <string>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/etcd/maintenance_store.h"
#include "exporter/etcd/membership.h"
#include "exporter/etcd/observe_all.h"
#include "exporter/upkeep/tls_failure.h"

namespace warden::upkeep {

const etcd::Member* Look::Find(std::uint64_t id) const {
  const auto found = std::ranges::find(members, id, &etcd::Member::id);
  return found == members.end() ? nullptr : &*found;
}

const etcd::Member* Look::FindAt(const std::vector<std::string>& peer_urls) const {
  const auto found = std::ranges::find_if(members, [&](const etcd::Member& each) {
    return std::ranges::find_first_of(peer_urls, each.peer_urls) != peer_urls.end();
  });
  return found == members.end() ? nullptr : &*found;
}

Result<const etcd::Member*> Look::FindNamed(const std::string& name) const {
  const auto count = name.empty() ? 0 : std::ranges::count(members, name, &etcd::Member::name);
  if (count == 1) return &*std::ranges::find(members, name, &etcd::Member::name);
  const Result<std::uint64_t> id = ParseId(name);
  if (count == 0 && id.ok() && Find(*id) != nullptr) return Find(*id);
  std::vector<std::string> known;
  for (const etcd::Member& each : members) known.push_back(etcd::Describe(each));
  std::string list = Join(known, ", ");
  if (std::ranges::count(members, "", &etcd::Member::name) > 0) {
    list += "; a new member gets its name when its etcd has started";
  }
  if (count > 1) {
    return Status(Code::kInvalidArgument, "member " + name + ": several members have this name",
                  "specify one by ID: " + list);
  }
  return Status(Code::kInvalidArgument,
                "member " + name + ": the cluster has no such member; its members are " + list);
}

bool Look::IsClosed(const std::vector<std::string>& peer_urls) const {
  return !peer_urls.empty() &&
         std::ranges::all_of(peer_urls, [&](const auto& url) { return closed_urls.contains(url); });
}

std::vector<std::string> Look::PeerUrlsBeside(std::uint64_t id) const {
  std::vector<std::string> urls;
  for (const etcd::Member& each : members) {
    if (each.id != id) urls.insert(urls.end(), each.peer_urls.begin(), each.peer_urls.end());
  }
  return urls;
}

std::vector<etcd::Alarm> Look::Alarms(etcd::AlarmType type) const {
  std::vector<etcd::Alarm> alarms;
  for (const auto& [id, endpoint] : etcd::StatusByMember(view)) {
    for (const etcd::Alarm& alarm : endpoint->status.value->alarms) {
      if (alarm.type == type && std::ranges::count(alarms, alarm) == 0) alarms.push_back(alarm);
    }
  }
  return alarms;
}

std::string Look::OldestVersion() const {
  std::string oldest;
  for (const auto& [id, endpoint] : etcd::StatusByMember(view)) {
    const std::string& version = endpoint->status.value->version;
    if (oldest.empty() || ComesBefore(version, oldest)) oldest = version;
  }
  return oldest;
}

Result<Look> LookAtMembers(etcd::Cluster& cluster, const Clock& clock, Milliseconds timeout,
                           const std::stop_token& stop) {
  const SteadyTime end = clock.Steady() + timeout;
  const auto observation = etcd::ObserveAll(cluster, clock, timeout, stop);
  Look look{.view = observation->Wait(), .members = {}};
  const auto members = etcd::AgreedMembers(look.view);
  if (!members && stop.stop_requested()) {
    return Status(Code::kCancelled, "list the members: interrupted");
  }
  if (!members) {
    std::string why;
    ErrorReason reason;
    bool has_tls_fault = false;  // of the endpoint that `why` quotes
    for (const etcd::EndpointView& endpoint : look.view.endpoints) {
      if (!endpoint.status.error) continue;
      why = endpoint.endpoint.url + ": " + endpoint.status.error->message;
      if (endpoint.status.error->reason == etcd::Reason::kUnauthenticated) reason = kNeedsLogin;
      has_tls_fault = endpoint.status.error->reason == etcd::Reason::kTls &&
                      endpoint.status.error->tls_fault != etcd::TlsFault::kOther;
    }
    if (has_tls_fault && reason.name.empty()) reason = kTlsFailed;
    return Status(Code::kUnavailable,
                  "list the members: no endpoint responds" + (why.empty() ? "" : " (" + why + ")"),
                  {}, reason);
  }
  look.members = *members;
  etcd::RetryRefusedWindowRead(cluster, {.at = end, .stop = stop}, look.view)
      .IgnoreError("the guards still notice a member that is down");
  return look;
}

}  // namespace warden::upkeep
