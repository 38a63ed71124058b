#include "exporter/health/assess.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

#include "exporter/base/text.h"
#include "exporter/base/wording.h"
#include "exporter/health/thresholds.h"

namespace warden::health {
namespace {

void Add(Cluster& cluster, Severity severity, std::string found, std::string alert) {
  cluster.findings.push_back({.severity = severity,
                              .subject = std::string(kEtcd),
                              .found = std::move(found),
                              .alert = std::move(alert)});
}

Member ToMember(const diagnosis::MemberVerdict& verdict) {
  Member member{verdict, {}, {}, {}, {}};
  if (verdict.listed) member.name = verdict.listed->name;
  if (verdict.certificate) member.certificate_until = verdict.certificate->chain_not_after;
  if (verdict.status ? verdict.status->is_learner : verdict.listed && !verdict.is_voter()) {
    member.role = "learner";
  } else if (verdict.status && verdict.id != 0) {
    member.role = verdict.is_leader ? "leader" : "follower";
  }
  return member;
}

void AddVerdict(Cluster& cluster, const diagnosis::Verdict& verdict) {
  cluster.findings = verdict.findings;
  cluster.unusual = verdict.ListMostUnusual();
  cluster.is_latency_judged = verdict.is_latency_judged;
  for (Finding& finding : cluster.findings) finding.subject = kEtcd;
  diagnosis::Escalate(cluster.findings, cluster.incidents);
  for (const diagnosis::MemberVerdict& member : verdict.members)
    cluster.members.push_back(ToMember(member));
  // By name, and the endpoints that belong to no member last, as they came.
  std::ranges::stable_sort(cluster.members, [](const Member& one, const Member& other) {
    if (one.name.empty() || other.name.empty()) return !one.name.empty() && other.name.empty();
    return ComesBefore(one.name, other.name);
  });
}

void AddAlarms(Cluster& cluster, const etcd::ClusterView& view) {
  std::set<std::string> alarms;
  for (const etcd::EndpointView& endpoint : view.endpoints) {
    if (!endpoint.status.ok() || endpoint.status.value->cluster_id != cluster.id) continue;
    for (const etcd::Alarm& alarm : endpoint.status.value->alarms) {
      std::string text(etcd::AlarmName(alarm.type));
      const auto member = std::ranges::find(cluster.members, alarm.member_id, &Member::id);
      if (alarm.member_id != 0) {
        text += " of " +
                (member == cluster.members.end() ? FormatId(alarm.member_id) : member->Label());
      }
      alarms.insert(std::move(text));
    }
  }
  cluster.alarms.assign(alarms.begin(), alarms.end());
}

void AddCertificates(Cluster& cluster, const collector::Subject& subject, WallTime now) {
  cluster.client_certificate_until = subject.certificates.client;
  cluster.ca_until = subject.certificates.ca;
  for (const collector::CertificateUse& each : collector::ListCertificates(subject)) {
    if (each.is_duplicate) continue;
    if (const auto found = diagnosis::JudgeExpiry(each.name, each.validity, now))
      Add(cluster, found->severity, found->found, found->alert);
  }
}

// etcd rereads its certificates for each connection, but its CAs only at startup. It does not tell
// which CAs it has loaded, but it cannot have one that was issued after it started.
void AddPendingCaRestart(Cluster& cluster, const collector::CertificateTimes& files) {
  constexpr double kClockSkewSeconds = 60;
  const auto has_peer_tls = [](const Member& each) { return each.peer_certificate.has_value(); };
  const bool etcd_needs_ca = files.client || std::ranges::any_of(cluster.members, has_peer_tls);
  if (!files.ca || !etcd_needs_ca) return;

  std::vector<std::string> names;
  for (const Member& member : cluster.members) {
    if (member.figures.started + kClockSkewSeconds < ToUnixSeconds(files.ca_not_before))
      names.push_back(member.Label());
  }
  if (names.empty()) return;
  Add(cluster, Severity::kWarning,
      fmt::format("{} started before the CA certificate was issued on {}, and etcd loads CAs "
                  "only at startup",
                  Join(names, ", "), Absolute(files.ca_not_before)),
      "EtcdCaRestartPending");
  cluster.findings.back().advice = "restart one member at a time before the old CA expires";
}

void AddConsistency(Cluster& cluster, const EtcdFacts& facts) {
  if (!facts.check_interval) return;
  const collector::HashCheckResult& check = facts.check;
  cluster.consistency = Consistency{.interval = *facts.check_interval,
                                    .finished = check.finished,
                                    .compared = check.finished ? check.compared : 0,
                                    .mismatched = check.finished ? check.mismatched : 0};
  if (!check.finished) return;
  if (check.mismatched > 0 && !facts.subject.verdict.Has(Cause::kDataDiffers)) {
    Add(cluster, Severity::kError,
        "the last consistency check found " +
            Count(static_cast<std::uint64_t>(check.mismatched), "member") +
            " inconsistent with the majority",
        "EtcdHashMismatch");
  }
  if (facts.now - *check.finished > *facts.check_interval * kHashCheckIntervals) {
    Add(cluster, Severity::kWarning,
        "the last successful consistency check was " + Relative(*check.finished, facts.now),
        "EtcdHashCheckStale");
  }
}

State StateOf(const Cluster& cluster, const diagnosis::Verdict& verdict) {
  const auto has = [&](Severity severity) {
    return std::ranges::count(cluster.findings, severity, &Finding::severity) > 0;
  };
  if (verdict.Has(Cause::kClusterUnreachable) || verdict.Has(Cause::kNoQuorum)) return State::kDown;
  if (has(Severity::kError) || has(Severity::kWarning)) return State::kDegraded;
  return has(Severity::kUnknown) ? State::kUnknown : State::kOk;
}

}  // namespace

Cluster AssessEtcd(const EtcdFacts& facts) {
  const collector::Subject& subject = facts.subject;
  const diagnosis::Verdict& verdict = subject.verdict;
  Cluster cluster{.name = subject.cluster,
                  .id = verdict.cluster_id,
                  .voters = verdict.voters,
                  .voters_reachable = verdict.voters_answering,
                  .voters_working = verdict.voters_working,
                  .quorum_read = verdict.has_quorum,
                  .is_kine = verdict.is_kine};
  if (subject.known && !verdict.is_kine) cluster.listed = subject.known->fetched;
  cluster.incidents = subject.incidents;
  cluster.maintenance = subject.view.maintenance;
  AddVerdict(cluster, verdict);
  AddAlarms(cluster, subject.view);
  AddCertificates(cluster, subject, facts.now);
  AddPendingCaRestart(cluster, subject.certificates);
  AddConsistency(cluster, facts);
  cluster.state = StateOf(cluster, verdict);
  return cluster;
}

void AddTimeline(Cluster& cluster, diagnosis::Timeline timeline) {
  cluster.events = std::move(timeline.events);
  cluster.elections = std::move(timeline.elections);
  for (Member& member : cluster.members) member.samples.swap(timeline.samples[member.id]);
}

}  // namespace warden::health
