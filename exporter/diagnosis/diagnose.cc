#include "exporter/diagnosis/diagnose.h"

#include <algorithm>
#include <cmath>
#include <functional>
#include <utility>

#include "exporter/base/alert_names.h"
#include "exporter/base/text.h"
#include "exporter/diagnosis/context.h"
#include "exporter/etcd/membership.h"

namespace warden::diagnosis {
namespace {

constexpr Seconds kFreshAge{3};

// kine reports 0 as its cluster ID and member ID. It has no Raft, so only reads can be checked.
bool IsKine(const etcd::ClusterView& view) {
  bool has_response = false;
  for (const etcd::EndpointView& endpoint : view.endpoints) {
    const auto& status = endpoint.status.value;
    if (status && (status->cluster_id != 0 || status->member_id != 0)) return false;
    has_response = has_response || status;
  }
  return has_response;
}

constexpr const char* kExposeMetricsAdvice =
    "on K3s and RKE2, set `etcd-expose-metrics: true` on each server";

// Returns why the member's metrics are unavailable, or an empty string if they are current.
std::string ExplainUnreadMetrics(const ObservedMember& observed) {
  if (observed.readings == nullptr) return "its metrics have not been read yet";
  const etcd::MetricsReading& attempt = observed.readings->attempt();
  if (!attempt.metrics.ok()) {
    return (attempt.url.empty() ? "" : attempt.url + ": ") + attempt.metrics.error().message();
  }
  if (observed.member.id != 0 && attempt.metrics->member_id != observed.member.id) {
    return attempt.url + " serves the metrics of member " + FormatId(attempt.metrics->member_id);
  }
  return observed.metrics() == nullptr ? "the last sample from " + attempt.url + " is too old" : "";
}

void AddUnreadMetrics(const Context& context) {
  for (const ObservedMember& observed : context.members) {
    if (context.evidence.history == nullptr || !observed.member.answers || observed.is_foreign) {
      continue;
    }
    if (observed.member.blind_spot != Cause::kNone) continue;
    Finding finding{.cause = Cause::kMetricsUnreadable, .severity = Severity::kNotChecked};
    if (HasLoopbackMetrics(context, observed)) {
      finding.found =
          "was not checked for disk, network, load or clock problems: its metrics endpoint listens "
          "only on loopback";
      finding.advice = kExposeMetricsAdvice;
      context.Add(observed, std::move(finding));
      continue;
    }
    if (const std::string reason = ExplainUnreadMetrics(observed); !reason.empty()) {
      finding.found = "was not checked for disk, network, load or clock problems: " + reason;
    } else if (!observed.metrics()->missing.empty()) {
      finding.found =
          "was only partly checked: its metrics do not include " + observed.metrics()->missing;
    } else {
      continue;
    }
    // An empty URL means that the configuration disables reading the metrics.
    if (observed.readings != nullptr && !observed.readings->attempt().url.empty()) {
      finding.advice =
          "if etcd has --listen-metrics-urls or --listen-client-http-urls, set that port in the "
          "cluster's member_metrics; " +
          std::string(kExposeMetricsAdvice);
      if (observed.member.record.metrics_time_out) finding.advice = kLargeResponseAdvice;
      finding.alert = alerts::kCheckDisabled;
    }
    context.Add(observed, std::move(finding));
  }
}

bool IsStillSampled(const ObservedMember& observed) {
  return observed.member.works() && observed.metrics() != nullptr && !observed.readings->Window();
}

void Append(const Context& context, const ObservedMember& observed, Finding finding,
            bool is_fault) {
  MemberVerdict& member = observed.member;
  if (finding.severity == Severity::kOk) finding.severity = Severity::kWarning;
  if (is_fault || finding.severity >= Severity::kWarning) {
    (is_fault ? member.faults : member.warnings).push_back(finding.found);
    if (!finding.advice.empty()) member.remedies.push_back(finding.advice);
  }
  finding.is_of_member = true;
  finding.found = member.Label() + " " + finding.found;
  context.AddForCluster(std::move(finding), &member);
}

void CheckLoss(const Context& context) {
  const auto& loss = context.evidence.loss;
  if (!loss.ok()) {
    context.AddForCluster({.cause = Cause::kDataUnknown,
                           .severity = Severity::kUnknown,
                           .found = kLossUnknown + loss.error().cause(),
                           .advice = loss.error().remedy(),
                           .alert = alerts::kCheckDisabled});
  } else if (loss->has_value()) {
    context.AddForCluster(DescribeLoss(**loss, context.evidence.has_backups));
  }
}

// Returns the daemon's finding if it cannot see a member that this command can reach.
std::optional<Finding> FindDaemonBlindSpot(const Context& context, const MemberVerdict& member) {
  const Evidence& evidence = context.evidence;
  if (evidence.daemon_calls == nullptr || evidence.history == nullptr) return std::nullopt;
  for (const Event& event : evidence.history->timeline.events) {
    Finding finding = event.finding;
    if (event.ended || !IsObserverCause(finding.cause) || finding.key() != member.key()) continue;
    // The text starts with the member's name, which Append() adds again.
    finding.found.erase(0, finding.member.size() + 1);
    finding.found += " (reported by the daemon)";
    return finding;
  }
  return std::nullopt;
}

// The daemon has its own credentials and sandbox, so it can fail where a command succeeds.
void CheckDaemonAccess(const Context& context) {
  const bool reaches_none = std::ranges::all_of(context.members, [](const ObservedMember& each) {
    return each.daemon_call != nullptr || !each.member.answers;
  });
  for (const ObservedMember& observed : context.members) {
    const MemberVerdict& member = observed.member;
    if (!member.works() || !member.status || member.blind_spot != Cause::kNone) continue;
    if (std::optional<Finding> reported = FindDaemonBlindSpot(context, member)) {
      Append(context, observed, *std::move(reported), /*is_fault=*/false);
      continue;
    }
    if (observed.daemon_call == nullptr) continue;
    // The member itself works, so this finding must not mark it as unhealthy.
    Append(context, observed,
           {.cause = Cause::kNoConnection,
            .severity = reaches_none ? Severity::kError : Severity::kWarning,
            .found = "is unreachable from the daemon: " + observed.daemon_call->error,
            .advice = "check the daemon's log"},
           /*is_fault=*/false);
  }
}

void CheckRestarts(const Context& context) {
  for (const ObservedMember& observed : context.members) {
    const auto found = context.evidence.restart_problems.find(observed.member.id);
    if (found != context.evidence.restart_problems.end() && observed.member.works())
      context.Add(observed, DescribeUnsafeRestart(found->second));
  }
}

}  // namespace

const MetricsHistory* Context::ReadingsOf(const etcd::EndpointView& endpoint) const {
  if (evidence.history == nullptr) return nullptr;
  const auto found = evidence.history->readings.find(endpoint.endpoint.url);
  return found == evidence.history->readings.end() ? nullptr : &found->second;
}

void Context::Add(const ObservedMember& observed, Finding finding) const {
  const bool is_fault = finding.severity == Severity::kError;
  Append(*this, observed, std::move(finding), is_fault);
}

void Context::AddFault(const ObservedMember& observed, Finding finding) const {
  Append(*this, observed, std::move(finding), true);
}

void Context::AddForCluster(Finding finding, const MemberVerdict* named) const {
  if (finding.severity == Severity::kOk) finding.severity = Severity::kWarning;
  if (named != nullptr) {
    finding.member_id = named->id;
    finding.member = named->Label();
  }
  verdict.findings.push_back(std::move(finding));
}

bool Context::IsFresh(const ObservedMember& observed) const {
  return observed.readings != nullptr &&
         observed.readings->attempt().finished >= evidence.view.began - kFreshAge;
}

std::string FormatCount(double count) {
  return std::isfinite(count) ? std::to_string(std::llround(count)) : "an unknown number of";
}

std::string FormatLatency(double seconds) {
  if (!(seconds >= 1)) return FormatCount(seconds * 1000) + " ms";
  const auto tenths = std::llround(seconds * 10);
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + " s";
}

std::string FormatSize(double bytes) {
  return FormatBytes(bytes > 0 ? static_cast<std::uint64_t>(bytes) : 0);
}

Finding DescribeUnsafeRestart(const Status& problem) {
  return {.cause = Cause::kRestartUnsafe,
          .severity = Severity::kWarning,
          .found = "would not survive a restart: " + problem.cause(),
          .advice = problem.remedy(),
          .alert = alerts::kMemberAtRisk};
}

Verdict Diagnose(const Evidence& evidence) {
  Verdict verdict{.cluster_id = etcd::MainClusterId(evidence.view, evidence.cluster_id),
                  .is_kine = IsKine(evidence.view)};
  Context context{.evidence = evidence, .verdict = verdict};
  FindMembers(context);
  FindBlindSpots(context);
  if (verdict.is_kine) {
    ExplainFailures(context);
    context.AddForCluster(
        {.cause = Cause::kKine,
         .severity = Severity::kNote,
         .found = "the server is kine and not etcd: it has no members and no "
                  "raft, so only reads are checked",
         .advice = "back up and monitor the SQL database behind kine with its own tools"});
  } else {
    CountVoters(context);
    UpdateRecords(context);
    RankUnusualFacts(context);
    ExplainFailures(context);
    CheckStorage(context);
    CheckDisks(context);
    CheckLinks(context);
    CheckSlowLinks(context);
    CheckRestarts(context);
    CheckLoad(context);
    CheckCluster(context);
    CheckServers(context);
    AddUnreadMetrics(context);
    AdjustSeverities(context);
    verdict.is_latency_judged = std::ranges::none_of(context.members, IsStillSampled);
  }
  CheckLoss(context);
  CheckDaemonAccess(context);
  std::ranges::stable_sort(verdict.findings, std::greater(), &Finding::severity);
  return verdict;
}

}  // namespace warden::diagnosis
