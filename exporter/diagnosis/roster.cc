// Builds the roster: one entry per member ID, with the member's endpoint and state. Endpoints are
// matched by address only if neither a response nor an earlier reading has a member ID.
#include <algorithm>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/diagnosis/context.h"
#include "exporter/diagnosis/thresholds.h"
#include "exporter/etcd/discovery.h"
#include "exporter/etcd/membership.h"
#include "exporter/etcd/shared_address.h"

namespace warden::diagnosis {
namespace {

using etcd::EndpointView;

// A timeout is inconclusive if the call had less time than this.
constexpr Seconds kConclusiveTimeoutMin{1};
constexpr Seconds kPortClosedMin{10};

// Scores the endpoint as a source of information about the member: 3 or more if it reported the
// member's ID, 2 if it responded without an ID, 1 if it did not respond, and 0 if it is unrelated.
int ScoreEndpoint(const Context& context, const etcd::Member& member,
                  const EndpointView& endpoint) {
  if (const auto identity = etcd::IdentityOf(endpoint)) {
    if (identity->cluster_id != context.verdict.cluster_id || identity->member_id != member.id) {
      return 0;
    }
    return 3 + (endpoint.status.ok() ? 1 : 0) + (endpoint.read && endpoint.read->ok() ? 2 : 0);
  }
  const MetricsHistory* readings = context.ReadingsOf(endpoint);
  const bool served_its_metrics = readings != nullptr && readings->last() != nullptr &&
                                  readings->last()->metrics->member_id == member.id;
  if (!served_its_metrics && !etcd::Advertises(member, endpoint)) return 0;
  return endpoint.has_answered || etcd::IsAnswered(endpoint.status) ? 2 : 1;
}

MemberState StateWithoutStatus(const Context& context, const ObservedMember& observed) {
  const EndpointView& endpoint_view = *observed.endpoint_view;
  const etcd::RpcError& error = *endpoint_view.status.error;
  if (error.reason == etcd::Reason::kCanceled) return MemberState::kUnknown;
  // Metrics show that the process is alive, but on a separate port, not that clients can reach it.
  // A reading from before the view says nothing, because the process may have frozen since.
  const bool has_fresh_metrics =
      observed.metrics() != nullptr &&
      observed.readings->attempt().finished >= context.evidence.view.began &&
      (observed.readings->attempt().is_at_client_port || endpoint_view.is_connected);
  // The daemon knows the voting members, so it sends its other calls without waiting for Status.
  const bool responds_to_daemon =
      observed.daemon_call != nullptr && observed.daemon_call->responds_to_other_calls;
  if (!etcd::SaysNoAnswer(error) ||
      !(endpoint_view.has_answered || has_fresh_metrics || responds_to_daemon)) {
    return MemberState::kUnreachable;
  }
  return endpoint_view.status.duration < kConclusiveTimeoutMin ? MemberState::kUnknown
                                                               : MemberState::kFails;
}

MemberState StateOf(const Context& context, const ObservedMember& observed) {
  const EndpointView& endpoint_view = *observed.endpoint_view;
  if (!etcd::IsAnswered(endpoint_view.status)) return StateWithoutStatus(context, observed);
  const auto& status = endpoint_view.status.value;
  if (status && status->leader_id == 0 && !context.verdict.is_kine) return MemberState::kFails;
  if (!endpoint_view.read) return MemberState::kUnknown;
  if (endpoint_view.read->ok()) {
    // A learner serves only serializable reads, so success does not show that it has caught up.
    const bool is_behind = status && status->is_learner && observed.member.lag > kLagEntries;
    return is_behind ? MemberState::kFails : MemberState::kWorks;
  }
  switch (endpoint_view.read->error->reason) {
    case etcd::Reason::kDns:
    case etcd::Reason::kConnect:
    case etcd::Reason::kTls:
      return MemberState::kUnreachable;
    case etcd::Reason::kCanceled:
    case etcd::Reason::kLearner:
    case etcd::Reason::kUnimplemented:
      return MemberState::kUnknown;
    case etcd::Reason::kTimeout:
      return endpoint_view.read->duration < kConclusiveTimeoutMin ? MemberState::kUnknown
                                                                  : MemberState::kFails;
    default:
      return MemberState::kFails;
  }
}

MetricsSummary SummarizeMetrics(const Context& context, const MetricsHistory& readings,
                                std::uint64_t member_id) {
  const etcd::MetricsReading* last = readings.last();
  if (last == nullptr || (member_id != 0 && last->metrics->member_id != member_id)) return {};
  if (!readings.attempt().metrics.ok() || context.evidence.view.began - last->finished > kWindow) {
    return {.read = last->time};
  }
  return {.read = last->time,
          .is_current = true,
          .sync_seconds = readings.RecentDurations(&etcd::MemberMetrics::syncs).Mean(),
          .commit_seconds = readings.RecentDurations(&etcd::MemberMetrics::commits).Mean(),
          .started = last->metrics->started,
          .watchers = last->metrics->watchers,
          .leases = last->metrics->Leases(),
          .compact_revision = std::max(last->metrics->compact_revision, 0.0),
          .clock_offset = last->clock_offset};
}

void AddMember(Context& context, MemberVerdict member, const EndpointView* endpoint_view) {
  ObservedMember& observed = context.members.emplace_back(
      ObservedMember{.member = context.verdict.members.emplace_back(std::move(member)),
                     .endpoint_view = endpoint_view});
  MemberVerdict& added = observed.member;
  std::optional<std::int64_t> quota;
  if (endpoint_view != nullptr) {
    added.endpoint = endpoint_view->endpoint.url;
    added.status = endpoint_view->status.value;
    added.certificate = endpoint_view->certificate;
    if (const auto identity = etcd::IdentityOf(*endpoint_view)) {
      added.id = identity->member_id;
      observed.is_foreign = identity->cluster_id != context.verdict.cluster_id;
    }
    const FailedStatusCalls* calls = context.evidence.daemon_calls;
    if (calls != nullptr && calls->contains(added.endpoint))
      observed.daemon_call = &calls->at(added.endpoint);
    observed.readings = context.ReadingsOf(*endpoint_view);
    if (observed.readings != nullptr)
      added.figures = SummarizeMetrics(context, *observed.readings, added.id);
    if (added.status) quota = added.status->quota_bytes;
    if (observed.metrics() != nullptr && observed.metrics()->Quota())
      quota = observed.metrics()->Quota();
  }
  const Trends* history = context.evidence.history;
  if (history != nullptr && added.listed && history->peer_certificates.contains(added.id))
    added.peer_certificate = history->peer_certificates.at(added.id);
  added.quota = etcd::ResolveQuota(quota, context.evidence.configured_quota);
}

// Adds the members and the unmatched endpoints. Unresponsive endpoints that may be aliases of
// listed members are returned instead of being added.
std::vector<const EndpointView*> MatchEndpoints(Context& context, const etcd::MemberList& members) {
  const std::vector<EndpointView>& endpoints = context.evidence.view.endpoints;
  // Each ObservedMember refers to an element of this vector, so it must not reallocate.
  context.verdict.members.reserve(members.size() + endpoints.size());
  std::vector<bool> is_matched(endpoints.size());
  for (const etcd::Member& member : members) {
    const EndpointView* best = nullptr;
    int best_score = 0;
    for (std::size_t i = 0; i < endpoints.size(); ++i) {
      const int score = ScoreEndpoint(context, member, endpoints[i]);
      // Members can advertise the same URL, but one response can come from only one of them.
      if (score == 0 || (score == 2 && is_matched[i])) continue;
      if (etcd::IsAmbiguousRefusal(endpoints[i], members)) continue;
      is_matched[i] = true;
      if (score > std::exchange(best_score, std::max(best_score, score))) best = &endpoints[i];
    }
    const std::string urls = best == nullptr ? Join(member.client_urls, ",") : "";
    AddMember(context, {.id = member.id, .endpoint = urls, .listed = member}, best);
  }
  std::vector<const EndpointView*> aliases;
  for (std::size_t i = 0; i < endpoints.size(); ++i) {
    if (is_matched[i]) continue;
    if (members.empty() || endpoints[i].discovered || etcd::IsAnswered(endpoints[i].status)) {
      AddMember(context, {}, &endpoints[i]);
    } else {
      aliases.push_back(&endpoints[i]);
    }
  }
  return aliases;
}

// Ignores the term of a member without a leader, because a partitioned member raises its own term.
void FindLeaderAndLag(const Context& context) {
  Verdict& verdict = context.verdict;
  std::uint64_t committed = 0;
  for (const ObservedMember& observed : context.members) {
    const auto& status = observed.member.status;
    if (!status || observed.is_foreign) continue;
    committed = std::max(committed, status->raft_index);
    if (status->leader_id == 0 || (verdict.leader_id != 0 && status->raft_term <= verdict.term)) {
      continue;
    }
    verdict.leader_id = status->leader_id;
    verdict.term = status->raft_term;
  }
  for (const ObservedMember& observed : context.members) {
    MemberVerdict& member = observed.member;
    if (!member.status || observed.is_foreign || verdict.is_kine) continue;
    member.is_leader = member.id == verdict.leader_id && member.status->leader_id == member.id;
    member.lag = committed - std::min(committed, member.status->raft_applied_index);
  }
}

// An existing connection must have worked throughout, or a restart would look the same.
bool AreNewConnectionsFailing(const Context& context, const ObservedMember& observed) {
  if (observed.readings == nullptr || !observed.readings->closed()) return false;
  // A command has no existing connection, so it relies on the daemon's evidence, unless its own new
  // connection has succeeded.
  const bool is_command = context.evidence.daemon_calls != nullptr;
  if (observed.member.state != (is_command ? MemberState::kUnreachable : MemberState::kWorks))
    return false;
  const MetricsHistory::Period closed = *observed.readings->closed();
  const auto& working = context.evidence.history->working_since;
  const auto since = working.find(observed.endpoint_view->endpoint.url);
  return since != working.end() &&
         closed.until - std::max(since->second, closed.from) >= kPortClosedMin;
}

void SetState(const Context& context, ObservedMember& observed) {
  MemberVerdict& member = observed.member;
  member.state = StateOf(context, observed);
  observed.new_connections_fail = AreNewConnectionsFailing(context, observed);
  if (observed.new_connections_fail) member.state = MemberState::kFails;
  member.answers =
      member.state == MemberState::kFails || etcd::IsAnswered(observed.endpoint_view->status);
}

bool IsLoopbackUrl(const std::string& url) {
  const Result<config::Endpoint> endpoint = config::ParseEndpoint(url);
  const auto address = endpoint.ok() ? config::AddressOf(*endpoint) : std::nullopt;
  return address && (address->host == "localhost" || address->host == "::1" ||
                     address->host.starts_with("127."));
}

// On k0s, each member serves only the clients on its own host.
bool ServesOnlyLoopback(const etcd::Member& member) {
  return !member.client_urls.empty() && std::ranges::all_of(member.client_urls, IsLoopbackUrl) &&
         std::ranges::none_of(member.peer_urls, IsLoopbackUrl);
}

bool WillBeDiscovered(const Evidence& evidence, const etcd::Member& member) {
  std::vector<config::Endpoint> configured;
  for (const EndpointView& each : evidence.view.endpoints) {
    if (!each.discovered) configured.push_back(each.endpoint);
  }
  return evidence.discovers && !etcd::DiscoveredEndpoints({member}, configured).empty();
}

// These endpoints have no roster entry, so a typo in one would otherwise go unnoticed.
void NoteAliases(const Context& context, const std::vector<const EndpointView*>& aliases) {
  if (aliases.empty()) return;
  std::vector<std::string> urls;
  urls.reserve(aliases.size());
  for (const EndpointView* each : aliases) urls.push_back(each->endpoint.url);
  context.AddForCluster(
      {.cause = Cause::kNoConnection,
       .severity = Severity::kNote,
       .found = "no response from " + Join(urls, " and ") + ", which no member advertises",
       .advice = "check the address, unless it belongs to a member that is down"});
}

}  // namespace

MemberState InferStateFromPeers(const Context& context, const MemberVerdict& member) {
  MemberState state = MemberState::kUnknown;
  for (const ObservedMember& peer : context.members) {
    if (peer.metrics() == nullptr || !peer.member.answers || peer.is_foreign) continue;
    // A connection stays active for minutes after a partition, and indefinitely with a hung disk.
    if (MissesReplies(peer, member.id) || MissesStreamHeartbeats(peer, member.id))
      return MemberState::kUnreachable;
    if (peer.metrics()->Peer(member.id).is_active)
      return peer.member.works() ? MemberState::kWorks : MemberState::kUnknown;
    if (WasRunning(peer, peer.readings->attempt().time)) state = MemberState::kUnreachable;
  }
  return state;
}

bool HasLoopbackMetrics(const Context& context, const ObservedMember& observed) {
  if (observed.readings == nullptr) return false;
  const etcd::MetricsReading& attempt = observed.readings->attempt();
  if (attempt.metrics.ok() || !attempt.is_at_client_port || !attempt.was_connected) return false;
  return std::ranges::any_of(context.members, [](const ObservedMember& local) {
    if (local.metrics() == nullptr || local.readings->attempt().is_at_client_port) return false;
    const std::string& metrics_url = local.readings->attempt().url;
    return IsLoopbackUrl(metrics_url.substr(0, metrics_url.rfind('/')));
  });
}

void FindMembers(Context& context) {
  const Evidence& evidence = context.evidence;
  etcd::MemberList agreed;
  if (evidence.members == nullptr && !context.verdict.is_kine) {
    agreed = etcd::AgreedMembers(evidence.view, evidence.cluster_id).value_or(agreed);
  }
  const bool is_given = evidence.members != nullptr && !context.verdict.is_kine;
  const etcd::MemberList& members = is_given ? *evidence.members : agreed;
  const auto aliases = MatchEndpoints(context, members);
  FindLeaderAndLag(context);
  // Each unresponsive member without a configured endpoint accounts for one possible alias.
  auto unidentified = std::ssize(aliases);
  for (ObservedMember& observed : context.members) {
    if (observed.endpoint_view == nullptr) continue;
    SetState(context, observed);
    if (observed.member.listed && observed.endpoint_view->discovered &&
        !etcd::IsAnswered(observed.endpoint_view->status))
      --unidentified;
  }
  for (const ObservedMember& observed : context.members) {
    MemberVerdict& member = observed.member;
    if (observed.endpoint_view != nullptr) continue;
    const MemberState state_per_peers = InferStateFromPeers(context, member);
    // Another server may respond at the member's address, which is normal behind a Service.
    const bool is_displaced = std::ranges::any_of(evidence.view.endpoints, [&](const auto& each) {
      if (!etcd::Advertises(*member.listed, each) || etcd::IsAmbiguousRefusal(each, members))
        return false;
      return !etcd::RespondsAtSharedAddress(each, members) ||
             state_per_peers == MemberState::kUnreachable;
    });
    const bool is_hidden = ServesOnlyLoopback(*member.listed);
    // An unresponsive endpoint may belong to this member or to a removed one. Do not guess if a
    // peer is connected to the member, or if its own address is about to be tried.
    const bool may_be_down =
        state_per_peers != MemberState::kWorks && !WillBeDiscovered(evidence, *member.listed);
    if (member.listed->name.empty() || (is_displaced && !is_hidden) ||
        (may_be_down && unidentified-- > 0)) {
      member.state = MemberState::kUnreachable;
    } else if (is_hidden) {
      member.is_hidden = true;
      member.state = state_per_peers;
      // A member with a hung disk keeps its connections and their heartbeats.
      const auto sees_activity = [&](const ObservedMember& peer) {
        return SeesRaftActivity(peer, member.id);
      };
      if (member.works() && std::ranges::none_of(context.members, sees_activity))
        member.state = MemberState::kUnknown;
    }
  }
  if (unidentified <= 0) return NoteAliases(context, aliases);
  for (const EndpointView* endpoint : aliases) {
    AddMember(context, {}, endpoint);
    SetState(context, context.members.back());
  }
}

}  // namespace warden::diagnosis
