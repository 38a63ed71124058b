// Tells "this host cannot see the member" from "the member is broken", before any member is blamed.
//
// Two kinds of evidence count: what failed on our side, and what the member's peers report. A
// member that they excuse becomes unknown, never healthy. Without such evidence it stays down.
#include <algorithm>
#include <utility>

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

// The call that made the member count as down, unless it was one of its responses that did.
std::optional<FailedCall> FindFailedCall(const ObservedMember& observed) {
  const etcd::EndpointView& view = *observed.endpoint_view;
  if (!observed.member.is_down() || observed.takes_no_connections) return std::nullopt;
  if (!etcd::IsAnswered(view.status)) return FailedCall{*view.status.error, view.status.duration};
  const bool lacks_leader = view.status.ok() && view.status.value->leader_id == 0;
  if (lacks_leader || !view.read || view.read->ok()) return std::nullopt;
  return FailedCall{*view.read->error, view.read->duration};
}

Cause FindOwnFailure(const ObservedMember& observed, const FailedCall& call) {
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

// Returns a healthy peer that has heard from the member since this host lost it. Earlier samples
// would also vouch for a member that has just died.
const MemberVerdict* FindWitness(const Context& context, const ObservedMember& observed) {
  if (context.evidence.history == nullptr) return nullptr;
  const auto& silent = context.evidence.history->silent_since;
  const auto known = silent.find(observed.endpoint_view->endpoint.url);
  const SteadyTime lost = known == silent.end() ? context.evidence.view.began : known->second;
  const SteadyTime since = lost - kFirstSampleLead;

  const auto can_tell = [](const ObservedMember& peer) {
    return peer.member.works() && peer.metrics() != nullptr && !peer.is_foreign;
  };
  // The leader exchanges Raft messages with every member, which is the better evidence.
  const bool has_leader = std::ranges::any_of(context.members, [&](const ObservedMember& peer) {
    return can_tell(peer) && peer.member.is_leader;
  });
  for (const ObservedMember& peer : context.members) {
    if (!can_tell(peer)) continue;
    if (ReceivesRaftMessages(peer, observed.member.id, since) ||
        (!has_leader && ReceivesStreamHeartbeats(peer, observed.member.id, since)))
      return &peer.member;
  }
  return nullptr;
}

// Returns the observer's problem that explains why the member appears to be down, or kNone.
Cause ExplainAbsence(const Context& context, const ObservedMember& observed, const FailedCall& call,
                     bool has_witness) {
  const Cause own = FindOwnFailure(observed, call);
  if (own == Cause::kNone) {
    const bool cannot_connect = observed.member.state == MemberState::kUnreachable &&
                                CauseOfSilence(context, observed) == Cause::kNoConnection;
    return cannot_connect && has_witness ? Cause::kPathBlocked : Cause::kNone;
  }
  const MemberState for_peers = AskPeers(context, observed.member);
  if (has_witness || for_peers == MemberState::kWorks) return own;
  if (for_peers == MemberState::kUnreachable) return Cause::kNone;
  // A name also stops resolving when its pod is gone, and a dying server drops a handshake. So
  // while others respond, the failure is probably this member's.
  const bool has_response = std::ranges::any_of(context.members, [](const ObservedMember& each) {
    return each.member.answers && !each.is_foreign;
  });
  return own == Cause::kObserverOverloaded || !has_response ? own : Cause::kNone;
}

// The metrics are read over new connections, so they notice a DNS outage before gRPC does.
bool HasLostName(const ObservedMember& observed) {
  if (observed.readings == nullptr || !observed.readings->attempt().has_lookup_failed) return false;
  const std::string& url = observed.readings->attempt().url;
  return etcd::HostIn(url.substr(0, url.rfind('/'))) == etcd::HostIn(observed.member.endpoint);
}

// A firewall that keeps established connections. One member like this is probably broken, but
// what several have in common is this host.
bool DropsNewConnections(const ObservedMember& observed) {
  return observed.takes_no_connections && !observed.readings->attempt().was_connected;
}

std::string DescribeObstacle(Cause cause, const std::string& error) {
  switch (cause) {
    case Cause::kLookupFailed:
      return "etcd-warden cannot resolve its name: " + error;
    case Cause::kPathBlocked:
      return "etcd-warden cannot connect to its client port: " + error;
    default:
      return error;
  }
}

Remedy AdviseOnObstacle(Cause cause, const ObservedMember& observed) {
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
  std::string lead;  // what is known about the member, up to the description of the obstacle
  std::string error;
  bool is_running;
};

std::optional<BlindSpot> FindBlindSpot(const Context& context, const ObservedMember& observed) {
  const bool is_shared_filter = DropsNewConnections(observed) &&
                                std::ranges::count_if(context.members, DropsNewConnections) > 1;
  if (is_shared_filter || (observed.member.works() && HasLostName(observed))) {
    return BlindSpot{.cause = is_shared_filter ? Cause::kPathBlocked : Cause::kLookupFailed,
                     .lead = "still serves reads over an existing connection, but ",
                     .error = observed.readings->attempt().metrics.status().cause(),
                     .is_running = true};
  }
  const std::optional<FailedCall> call = FindFailedCall(observed);
  if (!call) return std::nullopt;
  const MemberVerdict* witness = FindWitness(context, observed);
  const Cause cause = ExplainAbsence(context, observed, *call, witness != nullptr);
  if (cause == Cause::kNone) return std::nullopt;

  BlindSpot spot{.cause = cause,
                 .lead = witness == nullptr
                             ? "cannot be checked because "
                             : "is running according to " + witness->Label() + ", but ",
                 .error = call->error.message,
                 .is_running = witness != nullptr};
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
    const bool works = member.works() || (observed->takes_no_connections && read && read->ok());
    member.state = works ? MemberState::kWorks : MemberState::kUnknown;
    member.answers = etcd::IsAnswered(observed->endpoint_view->status);
    member.blind_spot = spot.cause;
    member.is_seen_running = spot.is_running;
    observed->takes_no_connections = false;

    Finding finding{.cause = spot.cause,
                    .severity = Severity::kUnknown,
                    .found = spot.lead + DescribeObstacle(spot.cause, spot.error),
                    .advice = AdviseOnObstacle(spot.cause, *observed),
                    .alert = member.listed ? "EtcdMemberUnreachable" : "EtcdEndpointDown"};
    if (works) {
      context.Add(*observed, std::move(finding));
    } else {
      context.AddFault(*observed, std::move(finding));
    }
  }
}

}  // namespace warden::diagnosis
