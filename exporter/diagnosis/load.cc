// What clients and the machine do to a member: requests, leaks, memory, descriptors and the clock.
#include <algorithm>
#include <utility>

#include "exporter/base/wording.h"
#include "exporter/diagnosis/context.h"
#include "exporter/diagnosis/thresholds.h"

namespace warden::diagnosis {
namespace {

using Metrics = etcd::MemberMetrics;

constexpr const char* kAtRisk = "EtcdMemberAtRisk";
constexpr const char* kFindRequests =
    "the log of this member names each slow request in a line with \"took too long\"";
constexpr double kLargeAnswerBytes = 1e6;
constexpr double kHeapShare = 0.9;
constexpr Seconds kRestartRemembered{900};

// A slow disk makes all requests slow. Expensive reads also send much data.
std::optional<Finding> FindExpensiveRequests(const Subject& subject) {
  const std::optional<Interval> recent = subject.readings->Recent();
  if (!recent || FindSlowDisk(subject)) return std::nullopt;
  const double slow = recent->Increase(&Metrics::slow_requests);
  const double bytes = recent->Increase(&Metrics::sent_bytes);
  const bool is_expensive =
      slow >= 2 && recent->Rate(&Metrics::slow_requests) > kSlowRequestsPerSecond &&
      recent->Increase(&Metrics::ranges) >= slow && bytes >= slow * kLargeAnswerBytes;
  if (!is_expensive) return std::nullopt;
  return Finding{.cause = Cause::kExpensiveRequests,
                 .text = "probably serves expensive reads: in " + Span(recent->span) + ", " +
                         FormatCount(slow) + " requests took more than 100 ms, and it sent " +
                         FormatSize(bytes) + " to clients",
                 .advice = kFindRequests,
                 .alert = kAtRisk};
}

std::optional<Finding> FindBadCalls(const Interval& window) {
  for (const auto& [method, now] : window.now.calls) {
    const auto earlier = window.before.calls.find(method);
    const auto before =
        earlier == window.before.calls.end() ? etcd::CallMetrics() : earlier->second;
    const double all = now.all - before.all;
    if (all / ToSeconds(window.span) <= kCallsPerSecondMin) continue;
    const std::string of_all =
        " of " + FormatCount(all) + " " + method + " calls in " + Span(window.span);
    if (const double failed = now.failed - before.failed; failed > kFailedShare * all) {
      return Finding{.cause = Cause::kFailingRequests,
                     .text = "has failed " + FormatCount(failed) + of_all,
                     .alert = "EtcdGrpcErrors"};
    }
    const etcd::Durations durations = now.durations - before.durations;
    const bool is_always_slow = method == "Defragment" || method == "Compact" ||
                                method == "Status" || method.starts_with("Hash");
    if (!is_always_slow && durations.slow > kSlowShare * durations.count) {
      return Finding{.cause = Cause::kSlowRequests,
                     .text = "needed more than 500 ms for " + FormatCount(durations.slow) + of_all,
                     .alert = "EtcdGrpcSlow"};
    }
  }
  return std::nullopt;
}

// The conditions of the alerts on etcd's own metrics. One finding is enough for one member.
std::optional<Finding> FindBadRequests(const Subject& subject) {
  if (auto expensive = FindExpensiveRequests(subject)) return expensive;
  const std::optional<Interval> recent = subject.readings->Recent();
  if (recent && std::min(recent->before.pending, recent->now.pending) > kPendingProposals) {
    return Finding{
        .cause = Cause::kSlowRequests,
        .text = "has " + FormatCount(recent->now.pending) + " writes that wait for their commit",
        .alert = "EtcdProposalsPending"};
  }
  const std::optional<Interval> window = subject.readings->Window();
  if (!window) return std::nullopt;
  if (const double failed = window->Increase(&Metrics::failed_proposals);
      failed > kFailedProposals) {
    return Finding{
        .cause = Cause::kFailingRequests,
        .text = "has given up " + FormatCount(failed) + " writes in " + Span(window->span),
        .alert = "EtcdProposalsFailing"};
  }
  if (window->Rate(&Metrics::slow_requests) > kSlowRequestsPerSecond) {
    return Finding{.cause = Cause::kSlowRequests,
                   .text = "needed more than 100 ms for " +
                           FormatCount(window->Increase(&Metrics::slow_requests)) +
                           " requests in " + Span(window->span),
                   .advice = kFindRequests,
                   .alert = "EtcdSlowApplies"};
  }
  return FindBadCalls(*window);
}

void CheckLeak(const Context& context, const Subject& subject, Cause cause, const Growth& growth) {
  const bool is_watchers = cause == Cause::kWatchersGrow;
  const std::string what = is_watchers ? "watchers" : "leases";
  const double limit = is_watchers ? kLeakedWatchers : kLeakedLeases;
  Finding finding{.cause = cause,
                  .advice = is_watchers
                                ? "look for a client that opens watches and never cancels them"
                                : "list them with `etcdctl lease list`, and look for a client "
                                  "that grants leases and never revokes them"};
  const Nanoseconds span = subject.readings->last()->finished - growth.since;
  if (growth.rises >= 2 && growth.now - growth.from >= limit && growth.now >= 2 * growth.from) {
    finding.text = "probably has a client that leaks " + what +
                   ": their number has only grown for " + Span(span) + ", from " +
                   FormatCount(growth.from) + " to " + FormatCount(growth.now);
    finding.alert = kAtRisk;
  } else if (growth.now >= 2 * limit && !subject.readings->Window()) {
    finding.severity = Severity::kNote;
    finding.text = "has " + FormatCount(growth.now) + " " + what +
                   "; only a daemon that runs for some minutes can tell whether they leak";
  } else {
    return;
  }
  context.Add(subject, std::move(finding));
}

// etcd does not know the memory limit of its machine or container, so a kill leaves only hints.
std::optional<Finding> FindLowMemory(const Context& context, const Subject& subject) {
  Finding finding{
      .cause = Cause::kMemoryLow,
      .advice = "look for \"Out of memory\" in `dmesg`, and at the memory limit of etcd",
      .alert = kAtRisk};
  const Metrics* metrics = subject.metrics();
  if (metrics != nullptr && metrics->heap_bytes > kHeapShare * metrics->heap_limit_bytes) {
    finding.text = "has too little memory: its heap has " + FormatSize(metrics->heap_bytes) +
                   ", and GOMEMLIMIT is " + FormatSize(metrics->heap_limit_bytes);
    finding.advice = "raise GOMEMLIMIT and the memory limit of etcd";
    return finding;
  }
  const bool is_gone = subject.member.state == MemberState::kUnreachable &&
                       !subject.answer->is_connected && !subject.readings->attempt().was_connected;
  const std::optional<MemoryGrowth> growth =
      is_gone ? subject.readings->SteepMemoryGrowth() : subject.readings->growth_before_restart();
  if (!growth || context.evidence.view.began - growth->at > kRestartRemembered) return std::nullopt;
  // An orderly restart after a heavy load looks the same, so a member that is back gets no alert.
  if (!is_gone)
    finding = {.cause = finding.cause, .severity = Severity::kNote, .advice = finding.advice};
  finding.text =
      "may have been killed for lack of memory: before its process ended, its memory grew from " +
      FormatSize(growth->from_bytes) + " to " + FormatSize(growth->to_bytes);
  return finding;
}

void CheckFiles(const Context& context, const Subject& subject) {
  // A member without descriptors cannot send its page any more, so the last reading counts.
  const etcd::MetricsReading& last = *subject.readings->last();
  const Metrics& metrics = *last.metrics;
  if (!(metrics.open_files > kFilesShare * metrics.files_max) ||
      context.evidence.view.began - last.finished > kWindow) {
    return;
  }
  context.Add(subject, {.cause = Cause::kDescriptorsLow,
                        .text = "uses " + FormatCount(metrics.open_files) + " of its " +
                                FormatCount(metrics.files_max) + " file descriptors",
                        .advice = "raise LimitNOFILE of etcd, or find the client with so many "
                                  "connections: `ss -tn sport = :2379`",
                        .alert = kAtRisk});
}

void CheckClocks(const Context& context) {
  const auto is_off = [](const Subject& subject) {
    return subject.member.figures.clock_offset.value_or(Seconds(0)) != Seconds(0);
  };
  const auto off = std::ranges::count_if(context.subjects, is_off);
  const bool are_all_off =
      off > 1 && off == std::ranges::count_if(context.subjects, [](const Subject& each) {
                   return each.member.figures.clock_offset.has_value();
                 });
  for (const Subject& subject : context.subjects) {
    if (!is_off(subject) || subject.is_stranger) continue;
    const Seconds offset = *subject.member.figures.clock_offset;
    context.Add(
        subject,
        {.cause = Cause::kClockOff,
         .text =
             "has a clock that is at least " + Span(std::chrono::abs(offset)) +
             (offset > Seconds(0) ? " ahead of" : " behind") + " this machine" +
             (are_all_off ? ". All members differ, so the clock of this machine is probably wrong"
                          : ""),
         .advice = "synchronize both machines with NTP, because the age of backups and the "
                   "validity of certificates depend on the clocks",
         .alert = kAtRisk});
  }
}

}  // namespace

void CheckLoad(const Context& context) {
  bool has_checked_leases = false;
  for (const Subject& subject : context.subjects) {
    if (!subject.member.figures.read || subject.is_stranger) continue;
    if (auto finding = FindLowMemory(context, subject)) context.Add(subject, *std::move(finding));
    CheckFiles(context, subject);
    if (subject.metrics() == nullptr || !subject.member.works()) continue;
    if (auto finding = FindBadRequests(subject)) context.Add(subject, *std::move(finding));
    CheckLeak(context, subject, Cause::kWatchersGrow, subject.readings->watchers());
    if (has_checked_leases) continue;  // all members have the same leases
    CheckLeak(context, subject, Cause::kLeasesGrow, subject.readings->leases());
    has_checked_leases = context.verdict.Has(Cause::kLeasesGrow);
  }
  CheckClocks(context);
}

}  // namespace warden::diagnosis
