// Finds the most likely cause for each member that is not working.
#include <algorithm>
#include <utility>

#include "exporter/base/alert_names.h"
#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/diagnosis/cause_table.h"
#include "exporter/diagnosis/context.h"
#include "exporter/etcd/errors.h"
#include "exporter/etcd/membership.h"

namespace warden::diagnosis {
namespace {

// After this long without progress, a disk counts as hung instead of slow.
constexpr Seconds kHungAfter{10};

// Whether a server that did not respond accepts connections.
bool AcceptsConnections(const Context& context, const ObservedMember& observed,
                        const etcd::RpcError& error) {
  // Prefer the metrics request, because gRPC takes 25 s to notice that a connected host is gone.
  const bool has_tried =
      context.IsFresh(observed) && observed.readings->attempt().is_at_client_port;
  if (has_tried) return observed.readings->attempt().was_connected;
  return observed.endpoint_view->is_connected || etcd::OpenedInSilence(error);
}

// Whether the metrics request failed its TLS handshake on the port where gRPC only timed out.
bool RefusesHandshake(const Context& context, const ObservedMember& observed) {
  return context.IsFresh(observed) && !observed.endpoint_view->is_connected &&
         observed.readings->attempt().is_at_client_port &&
         observed.readings->attempt().has_handshake_failed;
}

Finding ExplainMissingEndpoint(const Context& context, const ObservedMember& observed) {
  const etcd::Member& member = *observed.member.listed;
  if (member.name.empty()) {
    return {.cause = Cause::kNotStarted,
            .found = "was added to the cluster but never started",
            .alert = alerts::kMemberUnstarted};
  }
  Finding finding{.cause = Cause::kNoConnection,
                  .found = "is unreachable: it is probably behind an endpoint that is down",
                  .alert = alerts::kMemberUnreachable};
  for (const etcd::EndpointView& endpoint : context.evidence.view.endpoints) {
    if (!etcd::Advertises(member, endpoint) || !etcd::IdentityOf(endpoint)) continue;
    const auto advertises = [&](const MemberVerdict& each) {
      return each.listed && etcd::Advertises(*each.listed, endpoint);
    };
    // Any member may respond at an address that several advertise, such as 0.0.0.0 or a Service.
    if (std::ranges::count_if(context.verdict.members, advertises) == 1) {
      finding.found = "is unreachable: a different member is running at " + endpoint.endpoint.url;
      break;
    }
    if (InferStateFromPeers(context, observed.member) == MemberState::kUnreachable)
      finding.found = "is unreachable: it is not responding to its peers";
  }
  return finding;
}

Finding ExplainUnreachable(const Context& context, const ObservedMember& observed) {
  if (observed.endpoint_view == nullptr) return ExplainMissingEndpoint(context, observed);
  const etcd::EndpointView& endpoint_view = *observed.endpoint_view;
  const etcd::RpcError& error = etcd::IsAnswered(endpoint_view.status)
                                    ? *endpoint_view.read->error
                                    : *endpoint_view.status.error;
  Finding finding{
      .cause = Cause::kNoConnection,
      .found = "is unreachable: " + error.message,
      .advice = error.remedy,
      .alert = observed.member.listed ? alerts::kMemberUnreachable : alerts::kEndpointDown};
  if (error.reason == etcd::Reason::kTls) {
    finding.cause = Cause::kHandshakeRefused;
  } else if (etcd::SaysNoAnswer(error) && RefusesHandshake(context, observed)) {
    finding.cause = Cause::kHandshakeRefused;
    finding.found = "is unreachable: " + observed.readings->attempt().metrics.error().message();
    finding.advice = std::string(etcd::RemedyFor(etcd::TlsFault::kOther));
  } else if (etcd::SaysNoAnswer(error) && AcceptsConnections(context, observed, error)) {
    finding.cause = Cause::kCallHangs;
    finding.found = "accepts connections but is not responding";
    finding.advice = FirstStepFor(Cause::kCallHangs);
    if (const auto link = FindPartition(context, observed);
        link && link->cause == Cause::kPeerCertificateExpired) {
      finding.cause = link->cause;
      finding.found += ": " + link->found;
      finding.advice = link->advice;
    }
  }
  return finding;
}

void AddUnreachable(const Context& context, const ObservedMember& observed) {
  Finding finding = ExplainUnreachable(context, observed);
  const auto is_failed_member = [](const MemberVerdict& each) {
    return each.listed && !each.works();
  };
  if (finding.cause == Cause::kNoConnection && context.verdict.voters > 0 &&
      std::ranges::none_of(context.verdict.members, is_failed_member)) {
    finding.advice =
        "all members are healthy at other addresses; if this one was removed, delete it from the "
        "endpoints";
    // With discovery, the endpoints only serve to find the members.
    observed.member.is_obsolete = context.evidence.discovers;
  }
  if (observed.member.is_obsolete) return context.Add(observed, std::move(finding));
  context.AddFault(observed, std::move(finding));
}

Finding ExplainUnknown(const Context& context, const ObservedMember& observed) {
  if (observed.endpoint_view == nullptr) {
    return {.cause = Cause::kNotCovered,
            .found = "cannot be checked: no endpoint reaches this member",
            .advice = context.evidence.discovers
                          ? "add an address that reaches it to the endpoints"
                          : "add its client URL to the endpoints, or set `discover: true`",
            .alert = alerts::kMemberNotCovered};
  }
  const etcd::EndpointView& endpoint_view = *observed.endpoint_view;
  const auto& error = endpoint_view.read && endpoint_view.read->error ? endpoint_view.read->error
                                                                      : endpoint_view.status.error;
  const bool has_timed_out = error && etcd::SaysNoAnswer(*error);
  return {
      .cause = Cause::kReadUnknown,
      .severity = Severity::kUnknown,
      .found = "cannot be checked: " + (has_timed_out ? "less than a second was left for the read"
                                        : error       ? error->message
                                                      : "no read was sent"),
      .advice = has_timed_out ? "increase the command or scrape timeout" : "",
      .alert = alerts::kCheckDisabled};
}

std::optional<Finding> FindStuckApply(const ObservedMember& observed, const Interval& recent) {
  const double unapplied = recent.now.committed - recent.now.applied;
  const bool is_stuck = unapplied > 0 && recent.before.committed > recent.before.applied &&
                        recent.Increase(&etcd::MemberMetrics::applied) == 0;
  if (!is_stuck) return std::nullopt;
  return Finding{.cause = Cause::kApplyStuck,
                 .found = "it has not applied a Raft entry for " +
                          Span(observed.readings->WithoutApply()) + " (committed " +
                          FormatCount(recent.now.committed) + ", applied " +
                          FormatCount(recent.now.applied) + ")",
                 .advice = FirstStepFor(Cause::kApplyStuck)};
}

// Whether the failure of other members explains why reads through this one fail. Until its election
// timeout, a member still reports a leader that is gone, and has nothing to fsync.
bool WaitsForOthers(const Context& context, const ObservedMember& observed) {
  const Verdict& verdict = context.verdict;
  if (verdict.has_quorum == true || verdict.voters == 0) return false;
  const auto unreachable = std::ranges::count_if(verdict.members, [](const MemberVerdict& member) {
    return member.is_voter() && member.state == MemberState::kUnreachable;
  });
  if (verdict.voters - unreachable <= verdict.voters / 2) return true;
  const auto& status = observed.member.status;
  if (!status || status->leader_id == status->member_id) return false;
  const Trends* history = context.evidence.history;
  const auto has_lasted = [&](const Event& event) {
    return !event.ended && event.finding.cause == Cause::kNoQuorum &&
           context.evidence.view.started - event.began >= kHungAfter;
  };
  return history == nullptr || std::ranges::none_of(history->timeline.events, has_lasted);
}

// An fsync that never returns appears in no histogram, so it must be inferred. It blocks the Raft
// loop: the member completes no fsync, sends no Raft messages, and still reports a leader. A member
// that merely receives no entries has no fsyncs either, but keeps replying to heartbeats.
std::optional<Finding> FindHungDisk(const Context& context, const ObservedMember& observed,
                                    const Interval& recent) {
  const bool is_frozen = recent.before.has_leader == 1 && recent.now.has_leader == 1 &&
                         recent.now.syncs.count > 0 &&
                         recent.now.syncs.count == recent.before.syncs.count;
  if (!is_frozen || SendsRaftMessages(observed, recent)) return std::nullopt;
  // A follower that receives no heartbeats from a working leader has nothing to reply to.
  const std::uint64_t leader = observed.member.status ? observed.member.status->leader_id : 0;
  if (context.verdict.Works(leader) &&
      recent.now.Peer(leader).received_bytes == recent.before.Peer(leader).received_bytes) {
    return std::nullopt;
  }
  const Nanoseconds idle = observed.readings->WithoutSync();
  const bool is_behind = observed.member.lag > 0U;
  std::string text =
      "its disk is probably hung or very slow: it has not completed an fsync for " + Span(idle);
  if (recent.now.pending > 0) {
    text += ", and " + FormatCount(recent.now.pending) +
            (recent.now.pending == 1 ? " proposal is pending" : " proposals are pending");
  } else if (is_behind) {
    text += ", while the other members have committed new entries";
  }
  return Finding{.cause = Cause::kDiskHangs,
                 .found = std::move(text),
                 .advice = FirstStepFor(Cause::kDiskHangs)};
}

std::optional<Finding> FindStuckReplication(const Context& context, const ObservedMember& observed,
                                            const Interval& recent) {
  const bool is_stuck = context.verdict.has_quorum == true && observed.member.lag > 0U &&
                        recent.now.has_leader == 1 && SendsRaftMessages(observed, recent) &&
                        recent.now.syncs.count == recent.before.syncs.count;
  // A link that loses packets of any size also stalls the entries, while TCP waits to retransmit.
  if (!is_stuck || HasSlowestLinks(context, observed.member)) return std::nullopt;
  return Finding{.cause = Cause::kReplicationStuck,
                 .found = "it receives heartbeats but no entries, and is " +
                          std::to_string(*observed.member.lag) + " behind",
                 .advice = FirstStepFor(Cause::kReplicationStuck)};
}

std::optional<Finding> ExplainByMetrics(const Context& context, const ObservedMember& observed) {
  if (!context.IsFresh(observed) || observed.metrics() == nullptr)
    return FindPartition(context, observed);
  if (observed.metrics()->defragmenting == 1) {
    return Finding{.cause = Cause::kDefragmenting,
                   .found = "it is defragmenting its database",
                   .advice = FirstStepFor(Cause::kDefragmenting)};
  }
  if (observed.metrics()->receiving_snapshots > 0) {
    return Finding{.cause = Cause::kReceivingSnapshot,
                   .found = "it is catching up from the leader's snapshot",
                   .advice = FirstStepFor(Cause::kReceivingSnapshot)};
  }
  const std::optional<Interval> recent = observed.readings->Recent();
  if (!recent) return FindPartition(context, observed);
  std::optional<Finding> found = FindStuckApply(observed, *recent);
  const Nanoseconds idle =
      found ? observed.readings->WithoutApply() : observed.readings->WithoutSync();
  if (!found) {
    if (auto link = FindPartition(context, observed)) return link;
    if (WaitsForOthers(context, observed)) return std::nullopt;
    found = FindHungDisk(context, observed, *recent);
    if (!found) found = FindStuckReplication(context, observed, *recent);
  }
  if (found && idle >= kHungAfter) return found;
  // While any member's disk is slow, a short pause may only be the wait for its next write.
  if (std::ranges::any_of(context.members, HasFinishedSlowWrites) ||
      FindSlowDisk(context, observed))
    return std::nullopt;
  return found;
}

// A slow disk does not explain a missing leader, so CheckDisks then reports it separately.
std::optional<Finding> ExplainBySlowDisk(const Context& context, const ObservedMember& observed) {
  const auto& status = observed.member.status;
  if ((status && status->leader_id == 0) || WaitsForOthers(context, observed)) return std::nullopt;
  std::optional<Finding> slow = FindSlowDisk(context, observed);
  if (slow) slow->found = "it " + slow->found;
  return slow;
}

Finding ExplainByCalls(const Context& context, const ObservedMember& observed) {
  const auto& status = observed.member.status;
  const etcd::EndpointView& endpoint_view = *observed.endpoint_view;
  if (!etcd::IsAnswered(endpoint_view.status)) {
    return {.cause = Cause::kApplyStuck,
            .found = "Status requests hang, although other requests succeed",
            .advice = "its database is probably blocked; " +
                      std::string(FirstStepFor(Cause::kDiskHangs))};
  }
  const bool lacks_leader = status ? status->leader_id == 0 && !context.verdict.is_kine
                                   : endpoint_view.read->error->reason == etcd::Reason::kNoLeader;
  if (lacks_leader) {
    if (context.verdict.has_quorum != true)
      return {.cause = Cause::kNoQuorum, .found = "it has no leader"};
    return {.cause = Cause::kNoLeader,
            .found = "it has no leader",
            .advice = FirstStepFor(Cause::kNoLeader)};
  }
  if (endpoint_view.read->ok()) {
    return {.cause = Cause::kLagging,
            .found =
                "it is " + std::to_string(observed.member.lag.value_or(0)) + " raft entries behind",
            .advice = "wait until this learner has caught up"};
  }
  std::string text = etcd::SaysNoAnswer(*endpoint_view.read->error)
                         ? "a read timed out after " +
                               Span(std::chrono::round<Seconds>(endpoint_view.read->duration))
                         : "a read failed (" + endpoint_view.read->error->message + ")";
  if (status && status->leader_id == status->member_id &&
      status->raft_term < context.verdict.term) {
    text += ", and it still claims leadership for the earlier term " +
            std::to_string(status->raft_term);
  }
  if (observed.member.lag > 0U)
    text += ", and it is " + std::to_string(*observed.member.lag) +
            (observed.member.lag == 1U ? " entry behind" : " entries behind");
  text += DescribeSyncTimes(context);
  // If no read succeeds anywhere, a failed one says nothing about this member.
  if (context.verdict.has_quorum != true && context.verdict.voters > 1)
    return {.cause = Cause::kNoQuorum, .found = std::move(text)};
  return {.cause = Cause::kReadFails,
          .found = std::move(text),
          .advice = FirstStepFor(Cause::kReadFails)};
}

// A follower needs the leader for each read and each entry. If it shows no fault of its own, a
// leader that is slow for all peers is the better explanation.
void AttributeToSlowLeader(const Context& context, const ObservedMember& observed,
                           Finding& finding) {
  if (finding.cause != Cause::kReadFails && finding.cause != Cause::kReplicationStuck) return;
  const auto& status = observed.member.status;
  const MemberVerdict* leader = status ? context.verdict.Find(status->leader_id) : nullptr;
  if (leader == nullptr || leader == &observed.member || !HasSlowestLinks(context, *leader)) return;
  finding.cause = Cause::kLinkSlow;
  finding.peer = leader->Label();
  finding.found += ", probably because its leader " + finding.peer + " has round trips of " +
                   FormatLatency(leader->record.round_trip_seconds.value) + " or more to all peers";
  finding.advice = "check the CPU and the network of " + finding.peer;
}

// Peers' probes do not touch the disk. The cause stays unknown, because nothing tells a starved
// process from a slow link.
void AddSlowProbes(const Context& context, const ObservedMember& observed, Finding& finding) {
  if (finding.cause == Cause::kReadFails && HasSlowestLinks(context, observed.member) &&
      IsSlowForAllPeers(context, observed))
    finding.found += "; it also responds slowly to all peers, which suggests its CPU or network";
}

void AddHidden(const Context& context, const ObservedMember& observed) {
  const std::string why = "cannot be queried from here because it listens only on loopback";
  const MemberState state = observed.member.state;
  const auto is_connected = [&](const ObservedMember& peer) {
    return peer.member.works() && peer.metrics() != nullptr &&
           peer.metrics()->Peer(observed.member.id).is_active;
  };
  if (state == MemberState::kUnreachable) {
    context.AddFault(
        observed, {.cause = Cause::kNoConnection,
                   .found = "is not responding to its peers, and " + why,
                   .advice = "check that etcd is running, its disk works and the peer port is open",
                   .alert = alerts::kMemberUnreachable});
  } else if (state == MemberState::kWorks) {
    context.Add(observed, {.cause = Cause::kOnlyLoopback,
                           .severity = Severity::kNote,
                           .found = why + "; it counts as healthy because it responds to a peer"});
  } else if (std::ranges::any_of(context.members, is_connected)) {
    // This is normal when the local member is a follower, so it raises no alert.
    context.Add(observed, {.cause = Cause::kOnlyLoopback,
                           .severity = Severity::kNotChecked,
                           .found = why + "; it is connected, but its health is unknown",
                           .advice = "run etcd-warden on that member's host too"});
  } else {
    context.AddFault(observed, {.cause = Cause::kOnlyLoopback,
                                .severity = Severity::kUnknown,
                                .found = why + ", and no healthy peer reports on it",
                                .advice = "make the local member's metrics endpoint reachable",
                                .alert = alerts::kCheckDisabled});
  }
}

void AddFailure(const Context& context, const ObservedMember& observed) {
  std::optional<Finding> by_metrics;
  if (observed.new_connections_fail) {
    by_metrics =
        Finding{.cause = Cause::kNoNewConnections,
                .found = "it is not accepting new connections, although an existing one works",
                .advice = FirstStepFor(Cause::kNoNewConnections)};
  } else if (!context.verdict.is_kine) {
    by_metrics = ExplainByMetrics(context, observed);
  }
  if (!by_metrics) by_metrics = ExplainBySlowDisk(context, observed);
  Finding finding = by_metrics ? *std::move(by_metrics) : ExplainByCalls(context, observed);
  AttributeToSlowLeader(context, observed, finding);
  AddSlowProbes(context, observed, finding);
  finding.found = "is unhealthy: " + finding.found;
  const bool is_unexplained =
      finding.cause == Cause::kReadFails || finding.cause == Cause::kNoLeader;
  if (is_unexplained && observed.member.record.metrics_time_out)
    finding.advice = kLargeResponseAdvice;
  if (finding.cause == Cause::kNoQuorum) {  // one cluster finding covers all members
    observed.member.faults.push_back(std::move(finding.found));
    return;
  }
  const Verdict& verdict = context.verdict;
  if (verdict.has_quorum == true && verdict.voters > 0 && verdict.FailureTolerance() >= 0) {
    finding.found +=
        verdict.voters_working == 1
            ? ". The other member has a quorum"
            : ". The other " + std::to_string(verdict.voters_working) + " members have a quorum";
  }
  const bool is_transient = EntryOf(finding.cause).course == CauseEntry::Course::kTransient;
  finding.severity = is_transient ? Severity::kWarning : Severity::kError;
  finding.alert = is_transient ? alerts::kMemberAtRisk : alerts::kMemberNotWorking;
  context.AddFault(observed, std::move(finding));
}

// The cluster with the most endpoints counts as the main one, but the other may have the data.
Finding DescribeForeignEndpoint(const Context& context, const etcd::EndpointView& endpoint) {
  Finding finding{
      .cause = Cause::kWrongCluster,
      .found = "belongs to another cluster, " + FormatId(etcd::IdentityOf(endpoint)->cluster_id),
      .alert = alerts::kEndpointWrongCluster};
  const auto main = etcd::StatusByMember(context.evidence.view, context.verdict.cluster_id);
  const auto is_behind = [&](const auto& each) {
    return each.second->status.value->revision < endpoint.status.value->revision;
  };
  if (endpoint.status.ok() && !main.empty() && std::ranges::all_of(main, is_behind)) {
    finding.found += ", which has a higher revision than the other endpoints";
    finding.advice = {"it may have the data that you need; compare both clusters with ",
                      {"recover", {"--dry-run"}},
                      " before you stop or wipe a member"};
  }
  return finding;
}

// Reports a server that rejects etcd-warden's credentials, is foreign, or is not a listed member.
void CheckEndpointIdentity(const Context& context, const ObservedMember& observed) {
  const etcd::EndpointView& endpoint_view = *observed.endpoint_view;
  if (!endpoint_view.status.ok() && etcd::IsAnswered(endpoint_view.status)) {
    // A login needs quorum, so a failing member rejects even valid credentials.
    if (observed.member.state == MemberState::kFails) return;
    if (const etcd::RpcError& error = *endpoint_view.status.error; error.is_login_timeout) {
      return context.AddFault(observed, {.cause = Cause::kLoginTimeout,
                                         .severity = Severity::kUnknown,
                                         .found = "cannot be fully checked: " + error.message,
                                         .advice = error.remedy,
                                         .alert = alerts::kCheckDisabled});
    }
    context.AddFault(observed, {.cause = Cause::kUserRefused,
                                .severity = Severity::kUnknown,
                                .found = "rejects etcd-warden's credentials: " +
                                         endpoint_view.status.error->message,
                                .advice = Remedy("set or correct `auth` in the configuration; ",
                                                 {"doctor"}, " checks the user"),
                                .alert = alerts::kWardenAuthFailing});
  } else if (observed.is_foreign) {
    context.AddFault(observed, DescribeForeignEndpoint(context, endpoint_view));
  } else if (endpoint_view.status.ok() && !observed.member.listed && !context.verdict.is_kine) {
    const bool has_failed = endpoint_view.member_list && endpoint_view.member_list->error;
    context.AddFault(observed,
                     {.cause = Cause::kNotListed,
                      .found = has_failed ? "did not return a member list: " +
                                                endpoint_view.member_list->error->message
                                          : "is not in the member list",
                      .advice = has_failed ? endpoint_view.member_list->error->remedy : "",
                      .alert = alerts::kEndpointNotMember});
  }
}

}  // namespace

Cause CauseOfUnreachable(const Context& context, const ObservedMember& observed) {
  return ExplainUnreachable(context, observed).cause;
}

void ExplainFailures(const Context& context) {
  for (const ObservedMember& observed : context.members) {
    if (observed.endpoint_view != nullptr) CheckEndpointIdentity(context, observed);
    if (observed.member.is_hidden) AddHidden(context, observed);
    if (observed.is_foreign || observed.member.is_hidden) continue;
    switch (observed.member.state) {
      case MemberState::kWorks:
        break;
      case MemberState::kFails:
        AddFailure(context, observed);
        break;
      case MemberState::kUnreachable:
        AddUnreachable(context, observed);
        break;
      case MemberState::kUnknown:
        if (observed.member.faults.empty())
          context.AddFault(observed, ExplainUnknown(context, observed));
        break;
    }
  }
}

}  // namespace warden::diagnosis
