// Tells "this host cannot see the member" from "the member is broken", before any member is blamed.
//
// It uses two kinds of evidence: failures on this host, and the metrics of the member's peers. If
// they point to this host, the member's state becomes unknown. Otherwise, it stays down.
#include <algorithm>
#include <utility>

#include "exporter/base/alert_names.h"
#include "exporter/diagnosis/cause_table.h"
#include "exporter/diagnosis/context.h"
#include "exporter/etcd/errors.h"
#include "exporter/etcd/membership.h"

namespace warden::diagnosis {
namespace {

constexpr Seconds kObserverStallMin{1};
// A command requests the first metrics just before it queries the members.
constexpr Seconds kFirstSampleLead{1};

struct FailedCall {
  const etcd::RpcError& error;
  Nanoseconds duration;
};

// Returns the failed call that made the member count as down, or nullopt if the reason was
// something else, such as a missing leader.
std::optional<FailedCall> FindFailedCall(const ObservedMember& observed) {
  const etcd::EndpointView& view = *observed.endpoint_view;
  if (!observed.member.is_down() || observed.new_connections_fail) return std::nullopt;
  if (!etcd::IsAnswered(view.status)) return FailedCall{*view.status.error, view.status.duration};
  const bool lacks_leader = view.status.ok() && view.status.value->leader_id == 0;
  if (lacks_leader || !view.read || view.read->ok()) return std::nullopt;
  return FailedCall{*view.read->error, view.read->duration};
}

Cause FindObserverFailure(const ObservedMember& observed, const FailedCall& call) {
  const etcd::RpcError& error = call.error;
  const Nanoseconds stall = observed.endpoint_view->observer_stall;
  const bool was_stalled = stall >= kObserverStallMin && 2 * stall >= call.duration;
  if (error.reason == etcd::Reason::kDns) return Cause::kLookupFailed;
  if (error.reason == etcd::Reason::kTls && error.tls_fault == etcd::TlsFault::kClientCertificate)
    return Cause::kClientCertificate;
  if (etcd::SaysNoDescriptors(error) || (was_stalled && etcd::SaysNoAnswer(error)))
    return Cause::kObserverOverloaded;
  return Cause::kNone;
}

// Returns a healthy peer that has heard from the member since this host lost contact with it.
// Earlier samples do not count, because they would also show a member that has just died.
const MemberVerdict* FindConfirmingPeer(const Context& context, const ObservedMember& observed) {
  if (context.evidence.history == nullptr) return nullptr;
  const auto& silent = context.evidence.history->silent_since;
  const auto known = silent.find(observed.endpoint_view->endpoint.url);
  const SteadyTime lost = known == silent.end() ? context.evidence.view.began : known->second;
  const SteadyTime since = lost - kFirstSampleLead;

  const auto has_evidence = [](const ObservedMember& peer) {
    return peer.member.works() && peer.metrics() != nullptr && !peer.is_foreign;
  };
  // The leader exchanges Raft messages with every member, which is the better evidence.
  const bool has_leader = std::ranges::any_of(context.members, [&](const ObservedMember& peer) {
    return has_evidence(peer) && peer.member.is_leader;
  });
  for (const ObservedMember& peer : context.members) {
    if (!has_evidence(peer)) continue;
    if (ReceivesRaftMessages(peer, observed.member.id, since) ||
        (!has_leader && ReceivesStreamHeartbeats(peer, observed.member.id, since)))
      return &peer.member;
  }
  return nullptr;
}

// Returns the observer's problem that explains why the member appears to be down, or kNone.
Cause FindObserverCause(const Context& context, const ObservedMember& observed,
                        const FailedCall& call, bool is_seen_by_peer) {
  const Cause observer_cause = FindObserverFailure(observed, call);
  if (observer_cause == Cause::kNone) {
    const bool cannot_connect = observed.member.state == MemberState::kUnreachable &&
                                CauseOfUnreachable(context, observed) == Cause::kNoConnection;
    return cannot_connect && is_seen_by_peer ? Cause::kPathBlocked : Cause::kNone;
  }
  const MemberState state_per_peers = InferStateFromPeers(context, observed.member);
  if (is_seen_by_peer || state_per_peers == MemberState::kWorks) return observer_cause;
  if (state_per_peers == MemberState::kUnreachable) return Cause::kNone;
  // A name also stops resolving when its pod is gone, and a dying server drops a handshake. So
  // while others respond, the failure is probably this member's.
  const bool has_response = std::ranges::any_of(context.members, [](const ObservedMember& each) {
    return each.member.answers && !each.is_foreign;
  });
  return observer_cause == Cause::kObserverOverloaded || !has_response ? observer_cause
                                                                       : Cause::kNone;
}

// The metrics are read over new connections, so they notice a DNS outage before gRPC does.
bool HasLookupFailed(const ObservedMember& observed) {
  if (observed.readings == nullptr || !observed.readings->attempt().has_lookup_failed) return false;
  const std::string& url = observed.readings->attempt().url;
  return etcd::HostIn(url.substr(0, url.rfind('/'))) == etcd::HostIn(observed.member.endpoint);
}

// Whether the member looks as if a firewall passed only established connections. One such member is
// probably broken, but if there are several, the problem is probably on this host's side.
bool DropsNewConnections(const ObservedMember& observed) {
  return observed.new_connections_fail && !observed.readings->attempt().was_connected;
}

std::string DescribeBlindSpot(Cause cause, const std::string& error) {
  switch (cause) {
    case Cause::kLookupFailed:
      return "etcd-warden cannot resolve its name: " + error;
    case Cause::kPathBlocked:
      return "etcd-warden cannot connect to its client port: " + error;
    default:
      return error;
  }
}

Remedy AdviseOnBlindSpot(Cause cause, const ObservedMember& observed) {
  if (cause == Cause::kClientCertificate) {
    const auto& error = observed.endpoint_view->status.error;
    if (error && !error->remedy.empty()) return error->remedy;
  }
  std::string step = FirstStepFor(cause);
  constexpr std::string_view kPlaceholder = "NAME";
  if (const std::size_t at = step.find(kPlaceholder); at != std::string::npos)
    step.replace(at, kPlaceholder.size(), etcd::HostIn(observed.member.endpoint));
  return step;
}

struct BlindSpot {
  Cause cause;
  std::string prefix;  // the start of the finding's text, before the cause
  std::string error;
  bool is_running;
};

std::optional<BlindSpot> FindBlindSpot(const Context& context, const ObservedMember& observed) {
  const bool is_shared_firewall = DropsNewConnections(observed) &&
                                  std::ranges::count_if(context.members, DropsNewConnections) > 1;
  if (is_shared_firewall || (observed.member.works() && HasLookupFailed(observed))) {
    return BlindSpot{.cause = is_shared_firewall ? Cause::kPathBlocked : Cause::kLookupFailed,
                     .prefix = "still serves reads over an existing connection, but ",
                     .error = observed.readings->attempt().metrics.status().cause(),
                     .is_running = true};
  }
  const std::optional<FailedCall> call = FindFailedCall(observed);
  if (!call) return std::nullopt;
  const MemberVerdict* confirming_peer = FindConfirmingPeer(context, observed);
  const Cause cause = FindObserverCause(context, observed, *call, confirming_peer != nullptr);
  if (cause == Cause::kNone) return std::nullopt;

  BlindSpot spot{.cause = cause,
                 .prefix = confirming_peer == nullptr
                               ? "cannot be checked because "
                               : "is running according to " + confirming_peer->Label() + ", but ",
                 .error = call->error.message,
                 .is_running = confirming_peer != nullptr};
  if (cause == Cause::kObserverOverloaded && etcd::SaysNoAnswer(call->error)) {
    spot.error = "etcd-warden was stalled for " +
                 FormatLatency(ToSeconds(observed.endpoint_view->observer_stall)) +
                 " while it waited for the response";
  }
  return spot;
}

}  // namespace

void FindBlindSpots(Context& context) {
  const bool has_list = std::ranges::any_of(
      context.members, [](const ObservedMember& each) { return each.member.listed.has_value(); });
  // All members are judged before any state changes, so that their order does not matter.
  std::vector<std::pair<ObservedMember*, BlindSpot>> spots;
  for (ObservedMember& observed : context.members) {
    const bool is_member = observed.member.listed || !has_list;
    if (observed.endpoint_view == nullptr || observed.is_foreign || !is_member) continue;
    if (auto spot = FindBlindSpot(context, observed))
      spots.emplace_back(&observed, *std::move(spot));
  }

  for (const auto& [observed, spot] : spots) {
    MemberVerdict& member = observed->member;
    const auto& read = observed->endpoint_view->read;
    const bool works = member.works() || (observed->new_connections_fail && read && read->ok());
    member.state = works ? MemberState::kWorks : MemberState::kUnknown;
    member.answers = etcd::IsAnswered(observed->endpoint_view->status);
    member.blind_spot = spot.cause;
    member.is_seen_running = spot.is_running;
    observed->new_connections_fail = false;

    Finding finding{.cause = spot.cause,
                    .severity = Severity::kUnknown,
                    .found = spot.prefix + DescribeBlindSpot(spot.cause, spot.error),
                    .advice = AdviseOnBlindSpot(spot.cause, *observed),
                    .alert = member.listed ? alerts::kMemberUnreachable : alerts::kEndpointDown};
    if (works) {
      context.Add(*observed, std::move(finding));
    } else {
      context.AddFault(*observed, std::move(finding));
    }
  }
}

}  // namespace warden::diagnosis
